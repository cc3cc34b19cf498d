// The frame of the page: the login, the navigation, and the loops that refresh a view.
import { attempt, call, login, takeToken } from './api.js';
import { addSample } from './charts.js';
import { editor } from './editor.js';
import { button, element, ignoreRepetitions, note, show, whileDisabled } from './elements.js';
import { jobs } from './jobs.js';
import { overview } from './overview.js';
import { regions } from './regions.js';
import { sessions } from './sessions.js';
import { statements } from './statements.js';

const REFRESH_MS = 2000;

/** A view has a `title` and a `root`, and may have `open()`, `refresh(instances)` and `showHealth(health)`. */
const views = { overview, regions, sessions, statements, jobs, sql: editor };
const main = document.querySelector('main');
const current = () => Object.values(views).find(view => view.root.isConnected);
let refreshNow;

function navigate() {
  const name = Object.keys(views).find(each => '#' + each === location.hash) ?? 'overview';
  show(document.querySelector('nav'), Object.entries(views).map(([each, view]) =>
    element('a', { href: '#' + each, 'aria-current': each === name && 'page' }, view.title)));
  document.title = `${views[name].title} · ${login().database} · Flotilla`;
  main.replaceChildren(views[name].root);
  main.dataset.view = name;
  views[name].open?.();
  refreshNow?.();
}

/** Each loop has one request at a time, so a blocked query leaves connections for the health check. Returns what starts the next round now. */
function repeat(round) {
  let wake;
  (async () => {
    for (;;) {
      const woken = new Promise(resolve => wake = resolve);
      if (!document.hidden) await round().catch(reportError);
      await Promise.race([woken, new Promise(resolve => setTimeout(resolve, REFRESH_MS))]);
    }
  })();
  return () => wake();
}

async function checkHealth() {
  const health = await call('health').catch(error => {
    if (error.status === 401) forgetLogin();
    return { problem: error.message, nodes: [], missing: {}, isUnknown: true };
  });
  overview.showHealth(health);
  if (!health.isUnknown) await editor.checkSession();
  show(document.querySelector('#alarm'), health.problem && element('p', health.problem, ' What this page shows may be old.'));
}

async function refresh() {
  const instances = await attempt('instances');
  addSample(instances);
  await current()?.refresh?.(instances);
}

function forgetLogin() {
  sessionStorage.removeItem('login');
  location.reload();
}

async function logOut() {
  await call('leave').then(() => call('logout')).catch(() => {});
  editor.forget();
  sessionStorage.setItem('asksLogin', 'true');
  forgetLogin();
}

function start(site) {
  const { database, user, isShared } = login();
  show(document.querySelector('#account'), element('span', user ? `${user} @ ${database}` : database),
    (site.asksDatabase || !isShared) && button(isShared ? 'Change' : 'Log out', logOut));
  navigate();
  addEventListener('hashchange', navigate);
  addEventListener('pagehide', () => call('leave').catch(() => {}));
  repeat(checkHealth);
  refreshNow = repeat(refresh);
  document.addEventListener('visibilitychange', refreshNow);
}

async function logIn(site, fields) {
  sessionStorage.setItem('login', JSON.stringify(await call('login', fields)));
  sessionStorage.removeItem('asksLogin');
  start(site);
}

function askForLogin(site, error) {
  const outcome = element('div', error && error.state !== '28000' && element('p.error', error.message));
  const field = (label, attributes) => element('label', label, element('input', attributes));
  const onsubmit = event => {
    event.preventDefault();
    show(outcome, note('Connecting …'));
    whileDisabled(event.target.querySelector('button'), () => logIn(site, Object.fromEntries(new FormData(event.target))))
      .catch(refusal => show(outcome, element('p.error', refusal.message)));
  };
  main.replaceChildren(element('form.card.login', { onsubmit }, element('h2', 'Log in to the database'),
    site.asksDatabase && field('Database', { name: 'database', value: 'main' }),
    field('User', { name: 'user', autocomplete: 'username', autofocus: '' }),
    field('Password', { name: 'password', type: 'password', autocomplete: 'current-password' }),
    element('button.solid', 'Log in'), outcome));
}

takeToken();
ignoreRepetitions();
addEventListener('hashchange', () => takeToken() && location.reload());
show(main, note('Connecting …'));
call('site').then(site => {
  if (login()) start(site);
  else if (sessionStorage.getItem('asksLogin')) askForLogin(site);
  else logIn(site).catch(error => askForLogin(site, error));
}, error => show(main, element('p.error', error.message)));
