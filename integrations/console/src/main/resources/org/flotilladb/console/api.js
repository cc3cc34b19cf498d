// The requests to the console's server. Secrets are in headers and never in cookies, which a browser would send to other ports, too.

/** Identifies the editor's connection. It is not stored, because a duplicated tab would share it. */
const tab = crypto.getRandomValues(new Uint32Array(3)).join('-');

export const login = () => JSON.parse(sessionStorage.getItem('login'));

/** Moves the token out of the address bar. Returns whether there was one. */
export function takeToken() {
  const token = location.hash.match(/^#token=(\w+)/)?.[1];
  if (token) {
    sessionStorage.setItem('token', token);
    sessionStorage.removeItem('login');
    history.replaceState(null, '', location.pathname);
  }
  return Boolean(token);
}

/** A failure has the HTTP `status`, 0 without a response, and the `state` of an SQL error. */
export async function call(name, fields = {}) {
  let response, body;
  try {
    response = await fetch('api/' + name, {
      method: 'POST',
      keepalive: name === 'leave',
      headers: { Authorization: 'Bearer ' + sessionStorage.getItem('token'), 'Flotilla-Login': login()?.key ?? '' },
      body: new URLSearchParams({ tab, ...fields }),
    });
    // The port answers in plain text if a request exceeds its limits.
    body = response.headers.get('Content-Type').includes('json') ? await response.json() : { error: await response.text() };
  } catch {
    throw Object.assign(new Error('The console does not answer. If its process has ended, start it again and open the address that it prints.'), { status: 0 });
  }
  if (!response.ok) throw Object.assign(new Error(body.error), { status: response.status, state: body.state });
  return body;
}

function typed(text, column) {
  if (text === null) return null;
  if (column.kind === 'boolean') return text === 'TRUE';
  return column.kind === 'number' && Math.abs(text) <= Number.MAX_SAFE_INTEGER ? Number(text) : text;
}

/** Returns the rows of a fixed query as objects. Their keys are in upper case, whatever the case of the database is. */
export async function query(name, argument = '', database = '') {
  const { columns, rows, hasMore, quotedNames } = await call('query', { name, argument, database });
  const objects = rows.map(row => Object.fromEntries(columns.map((column, i) => [column.name.toUpperCase(), typed(row[i], column)])));
  return Object.assign(objects, { hasMore, quotedNames });
}

/** Like `query`, but a failure gives no rows and an `error`, so that the rest of a view remains. */
export const attempt = (name, argument, database) => query(name, argument, database).catch(error => Object.assign([], { error }));

export const lacksRights = error => ['90040', '90096', '42501'].includes(error?.state);
