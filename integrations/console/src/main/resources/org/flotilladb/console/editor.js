// The SQL editor, with the schema and the history beside it.
import { attempt, call, login } from './api.js';
import { badge, button, code, element, failure, note, show } from './elements.js';
import { quoted } from './format.js';
import { resultCard } from './results.js';

const MAX_HISTORY = 50;
const MAX_HISTORY_CHARS = 20_000;
const MAX_DRAFT_CHARS = 1_000_000;

const input = element('div.input'), toolbar = element('div.toolbar'), results = element('div.stack.results');
const schema = element('div.schema'), past = element('div.history');
let text, running = false, ranAt, completions = {};

/** What the toolbar shows of the connection: `session`, `schema` and `inTransaction`. The server runs a script only in this state. */
let state;
let endedSession;

const historyKey = () => `history ${login().user} ${login().database}`;
const draftKey = () => `editor ${login().user} ${login().database}`;
const history = () => JSON.parse(localStorage.getItem(historyKey())) ?? [];

/** The history and the draft may be on the disk of the browser, so they omit passwords. */
const hasSecret = sql => /password|passphrase/i.test(sql);

/** A reload ends the connection. So the text keeps the state for which it was written. */
function saveDraft() {
  const sql = text.getValue();
  sessionStorage.setItem(draftKey(), JSON.stringify({ state, sql: sql.length > MAX_DRAFT_CHARS || hasSecret(sql) ? '' : sql }));
}

function remember(sql) {
  if (sql.length > MAX_HISTORY_CHARS || hasSecret(sql)) return;
  localStorage.setItem(historyKey(), JSON.stringify([sql, ...history().filter(each => each !== sql)].slice(0, MAX_HISTORY)));
}

function replaceText(sql) {
  text.setValue(sql);
  text.execCommand('goDocEnd');
  text.focus();
}

function showHistory() {
  const clear = () => {
    localStorage.removeItem(historyKey());
    showHistory();
  };
  show(past, element('h2', 'History', history().length > 0 && button('Clear', clear)),
    history().length ? history().map(sql => element('button.entry', { title: sql, onclick: () => replaceText(sql) }, code(sql))) : note('Statements that you run appear here.'));
}

async function showSchema() {
  const columns = await attempt('columns');
  const quotedNames = new Set(columns.quotedNames);
  const written = name => quotedNames.has(name) ? quoted(name) : name;
  const isSystem = column => column.TABLE_SCHEMA.toUpperCase() === 'FLOTILLA';
  const tables = new Map();
  for (const column of columns.sort((a, b) => isSystem(a) - isSystem(b))) {
    const path = column.TABLE_SCHEMA === state.schema ? [column.TABLE_NAME] : [column.TABLE_SCHEMA, column.TABLE_NAME];
    const name = path.map(written).join('.');
    if (!tables.has(name)) tables.set(name, { label: path.join('.'), columns: [] });
    tables.get(name).columns.push(column);
  }
  completions = Object.fromEntries([...tables].map(([name, table]) => [name, table.columns.map(column => written(column.COLUMN_NAME))]));
  const insert = name => {
    text.replaceSelection(name);
    text.focus();
  };
  const ontoggle = table => ({ target }) => target.children.length > 1 || target.append(
    ...table.columns.map(column => element('button.entry', { onclick: () => insert(written(column.COLUMN_NAME)) }, column.COLUMN_NAME, element('span.note', String(column.DATA_TYPE).toLowerCase()))),
    button('Query this table', () => replaceText(`SELECT * FROM ${written(table.columns[0].TABLE_SCHEMA)}.${written(table.columns[0].TABLE_NAME)};`)));
  const opened = new Set([...schema.querySelectorAll('[open] > summary')].map(summary => summary.textContent));
  schema.replaceChildren(element('h2', 'Schema'), ...columns.error ? [failure(columns.error)] : [], ...[...tables.values()].map(table =>
    element('details' + (isSystem(table.columns[0]) ? '.system' : ''), { open: opened.has(table.label) && '', ontoggle: ontoggle(table) }, element('summary', table.label))));
}

/** The library offers columns only after the name of their table. This adds those of all tables that the text names. */
function complete() {
  const sql = text.getValue().toUpperCase();
  const named = Object.keys(completions).filter(name => sql.includes(name.toUpperCase())).flatMap(name => completions[name]);
  const defaultTable = ' ';
  const found = CodeMirror.hint.sql(text, { tables: { ...completions, [defaultTable]: [...new Set(named)] }, defaultTable });
  return { ...found, list: found.list.filter(each => (each.text ?? each).trim()).slice(0, 100) };
}

/** While the user types, only Tab accepts a suggestion, so that Enter still begins a line. */
function suggest(asked) {
  const customKeys = { Up: (cm, list) => list.moveFocus(-1), Down: (cm, list) => list.moveFocus(1), Tab: (cm, list) => list.pick(), Esc: (cm, list) => list.close() };
  text.showHint({ hint: complete, completeSingle: false, customKeys: asked ? null : customKeys });
}

const hasEnded = () => state.session === endedSession;

function showToolbar() {
  const command = (label, action, kind = '') => element('button.' + kind, { type: 'button', onclick: action, disabled: running && '' }, label);
  show(toolbar, command('Run', runText, 'solid'), running && button('Cancel', () => call('cancel').catch(() => {}), 'danger'),
    element('span.note', running ? 'Running …' : ranAt ? `Last run at ${ranAt}` : 'Ctrl+Enter runs the selection or all. Tab accepts a suggestion.'),
    element('span.actions', hasEnded() ? badge(state.inTransaction ? 'Transaction rolled back' : 'Connection ended', 'bad')
      : state.inTransaction && [badge('Open transaction', 'warn'), command('Commit', () => run('COMMIT')), command('Roll back', () => run('ROLLBACK'))],
    state.schema && badge(`Schema ${state.schema}`, 'info')));
}

async function run(sql) {
  if (running) return;
  running = true;
  showToolbar();
  const before = state;
  const failed = error => ({ error: error.message, state: error.state, notice: error.status === 0 && 'The statements may have run.' });
  const { results: answers, ...after } = await call('run', { sql, ...state }).catch(error => ({ results: [failed(error)], ...state }));
  running = false;
  ranAt = new Date().toLocaleTimeString('en-GB');
  state = after;
  showToolbar();
  const grids = answers.filter(result => result.rows).length;
  results.replaceChildren(...answers.map(result => resultCard(result, grids)));
  if (state.schema !== before.schema || /\b(create|alter|drop)\b/i.test(sql)) showSchema();
  saveDraft();
}

function runText() {
  const sql = (text.getSelection() || text.getValue()).trim();
  if (!sql || running) return;
  text.closeHint();
  run(sql);
  remember(sql);
  showHistory();
}

function createText() {
  const draft = JSON.parse(sessionStorage.getItem(draftKey()));
  state = draft?.state ?? { session: '', schema: login().schema, inTransaction: false };
  text = CodeMirror(input, {
    value: draft?.sql ?? '',
    mode: 'text/x-sql',
    lineNumbers: true,
    lineWrapping: true,
    screenReaderLabel: 'SQL',
    placeholder: 'SELECT * FROM FLOTILLA.TABLES;',
    extraKeys: { 'Ctrl-Enter': runText, 'Cmd-Enter': runText, 'Ctrl-Space': () => suggest(true), Tab: false, 'Shift-Tab': false },
  });
  text.on('inputRead', (cm, change) => {
    const token = text.getTokenAt(text.getCursor());
    if (change.origin === '+input' && /\w\w$|^\.$/.test(token.string) && !/string|comment|number/.test(token.type) && !text.state.completionActive) suggest(false);
  });
  text.on('changes', saveDraft);
  addEventListener('beforeunload', event => (running || (state.inTransaction && !hasEnded())) && event.preventDefault());
}

export const editor = {
  title: 'SQL',
  root: element('div.workbench', element('div.stack', element('section.card', input, toolbar), results), element('aside.stack', element('section.card', schema), element('section.card', past))),
  open() {
    if (!text) createText();
    text.refresh();
    text.focus();
    showToolbar();
    showHistory();
    showSchema();
  },
  async checkSession() {
    const session = state?.session;
    if (!session || running || hasEnded() || (await call('editor', { session })).isOpen) return;
    endedSession = session;
    showToolbar();
  },
  forget: () => sessionStorage.removeItem(draftKey()),
};
