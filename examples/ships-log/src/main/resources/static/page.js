'use strict';
// Asks all instances, not only the one that has sent this page: it may be the next to be killed.
// Texts of the database reach the page by textContent only.

const POLL_MS = 1000;
const PATIENCE_MS = 5000;
const COMMITS_SHOWN = 80;
const SLOW_MS = 500;

const byId = id => document.getElementById(id);
const pause = ms => new Promise(done => setTimeout(done, ms));
const time = ms => ms >= 1000 ? `${(ms / 1000).toFixed(1)} s` : `${ms < 10 ? ms.toFixed(2) : ms.toFixed(0)} ms`;

/** What each page's instance said last; state is 'up', 'away' (no process), 'starting' or 'waiting' (for a majority or a leader). */
let instances = [];

/** Whether an instance has said that the script stops. */
let hasStopped = false;

let entries = [];

/** The texts that the log does not have yet, by their requests. */
const pending = new Map();

async function ask(page, path, body) {
  const options = { signal: AbortSignal.timeout(PATIENCE_MS) };
  if (body !== undefined) {
    Object.assign(options, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) });
  }
  const answer = await fetch(`${page}/api/${path}`, options);
  if (!answer.ok) throw new Error(`${path}: ${answer.status}`);
  const text = await answer.text();
  return text ? JSON.parse(text) : null;
}

/** Asks one instance after the other until one answers. */
async function askAny(path, body) {
  for (;;) {
    for (const instance of instances.filter(each => each.state !== 'away' && each.state !== 'starting')) {
      try {
        return await ask(instance.page, path, body);
      } catch { /* the next one */ }
    }
    await pause(100);
  }
}

async function watch(instance) {
  while (instances.includes(instance)) {
    try {
      const answer = await ask(instance.page, 'instance');
      // An instance that returns belongs to a new start of the script.
      if (instance.state === 'away') hasStopped = false;
      Object.assign(instance, answer, { state: 'up' });
    } catch (e) {
      // The connection to a killed process is refused immediately. A timeout means that the process runs.
      if (instance.state !== 'starting') instance.state = e instanceof TypeError ? 'away' : 'waiting';
    }
    show();
    await pause(POLL_MS);
  }
}

function show() {
  const up = instances.filter(each => each.state === 'up');
  const leaders = new Set(up.map(each => each.leader));
  const leader = instances.find(each => each.state !== 'away' && each.address && leaders.has(each.address));
  const answerer = each => {
    const found = instances.find(other => other.address === each.servedBy);
    if (found === each) return 'answered by its own replica';
    // Until the next answer, the last one may name an instance that has been killed since.
    return found?.state === 'away' ? 'A new leader takes over.' : `answered by ${found ? `instance ${found.number}` : each.servedBy}`;
  };
  const away = instances.filter(each => each.state === 'away' && !each.isBeingReplaced).length;
  const hasMajority = away < 2;
  const isChanging = away > 0 || instances.some(each => each.isBeingReplaced);
  // The script may also have ended while no instance could tell the page.
  const isSilent = instances.every(each => each.state === 'away' || each.state === 'starting');
  instances.forEach(each => {
    const card = each.card;
    const state = hasStopped || isSilent ? 'away' : each.state === 'up' && !hasMajority ? 'waiting' : each.state;
    const put = (selector, text) => { card.querySelector(selector).textContent = text; };
    const leads = state !== 'away' && hasMajority && each === leader;
    card.className = `card ${state}${leads ? ' leads' : ''}`;
    put('.state', state === 'up' ? (leads ? 'leads' : leader ? 'follows' : 'votes') : state);
    put('.figure', state === 'up' ? time(each.readMs) : '…');
    put('.detail', hasStopped || isSilent ? 'The process is gone.' : each.isBeingReplaced ? 'It hands over and ends as soon as a new instance has a copy of the data.' : {
      up: answerer(each),
      away: 'The process is gone. It starts again after 15 seconds and catches up.',
      starting: 'A new instance with an empty directory. It finds the others and copies the data.',
      waiting: 'The instance runs and waits for the others.',
    }[state]);
    card.querySelector('.kill').disabled = state === 'away' || state === 'starting';
    card.querySelector('.replace').disabled = state !== 'up' || isChanging;
  });
  byId('notice').hidden = hasMajority && !hasStopped && !isSilent;
  byId('notice').textContent = hasStopped ? 'The script has stopped, and deletes its data. Start ./run again for a new log.'
    : isSilent ? 'No instance answers. If the script has stopped, its data are deleted: start ./run again. Otherwise it restarts the instances.'
    : `${away} of ${instances.length} instances are away. Nothing is lost; commits wait until most instances run.`;
}

async function sail() {
  const commits = [];
  for (;;) {
    const begin = performance.now();
    const { miles, commitMs } = await askAny('miles', {});
    const waited = performance.now() - begin;
    // The browser's own time counts only where the commit had to wait for a new leader.
    commits.push(waited > SLOW_MS ? waited : commitMs);
    if (commits.length > COMMITS_SHOWN) commits.shift();
    byId('miles').textContent = miles.toLocaleString('en');
    byId('longest').textContent = time(Math.max(...commits));
    byId('commits').replaceChildren(...commits.map(ms => {
      const bar = document.createElement('i');
      bar.style.height = `${Math.min(100, 22 * Math.log10(1 + ms))}%`;
      bar.className = ms > SLOW_MS ? 'slow' : '';
      bar.title = time(ms);
      return bar;
    }));
    await pause(500);
  }
}

/** An instance sends the log after each change. If it ends, the next one does. */
async function follow() {
  for (let turn = 0; ; turn++) {
    const events = new EventSource(`${instances[turn % instances.length].page}/api/entries/live`);
    events.addEventListener('log', event => {
      entries = JSON.parse(event.data);
      entries.forEach(entry => pending.delete(entry.request));
      showEntries();
    });
    events.addEventListener('stopped', () => {
      hasStopped = true;
      show();
    });
    await new Promise(failed => { events.onerror = failed; });
    events.close();
    await pause(200);
  }
}

function showEntries() {
  const line = (text, status, className = '') => {
    const made = Object.assign(document.createElement('li'), { className });
    made.append(Object.assign(document.createElement('span'), { textContent: text }), Object.assign(document.createElement('time'), { textContent: status }));
    return made;
  };
  byId('entries').replaceChildren(
    ...[...pending.values()].reverse().map(text => line(text, 'pending', 'pending')),
    ...entries.map(entry => line(entry.text, `${new Date(entry.writtenAt).toLocaleTimeString('en-GB')} · instance ${entry.writtenBy}`)));
}

/** A request without an answer may still commit. All repetitions have its ID, so the database stores only one of them. */
async function write(text) {
  const request = crypto.randomUUID();
  pending.set(request, text);
  showEntries();
  await askAny('entries', { text, request });
  // Usually the log brings the entry. It does not if a dozen later ones have followed at once.
  await pause(PATIENCE_MS);
  if (pending.delete(request)) showEntries();
}

/** Adds and removes cards, so that they show the instances that the script runs. */
function showPages(pages, stateOfNew) {
  const stays = each => pages.some(page => page.number === each.number);
  instances.filter(each => !stays(each)).forEach(each => each.card.remove());
  instances = instances.filter(stays);
  for (const { number, url, isBeingReplaced } of pages) {
    const instance = instances.find(each => each.number === number) ?? addInstance(number, url, stateOfNew);
    instance.isBeingReplaced = isBeingReplaced;
  }
  show();
}

function addInstance(number, page, state) {
  const card = byId('card').content.cloneNode(true).firstElementChild;
  const instance = { page, card, number, state };
  card.querySelector('h2').textContent = `Instance ${number}`;
  card.querySelector('.kill').onclick = () => ask(page, 'kill', {}).catch(() => { instance.state = 'away'; show(); });
  card.querySelector('.replace').onclick = () => ask(page, 'replace', {}).then(() => { instance.isBeingReplaced = true; show(); });
  instances.push(instance);
  byId('instances').append(card);
  watch(instance);
  return instance;
}

async function start() {
  showPages(await ask('', 'pages'), 'waiting');
  sail();
  follow();
  byId('write').onsubmit = event => {
    event.preventDefault();
    const text = byId('text').value.trim();
    byId('text').value = '';
    if (text) write(text);
  };
  addEventListener('beforeunload', event => pending.size && !hasStopped && event.preventDefault());
  for (;;) {
    showPages(await askAny('pages'), 'starting');
    await pause(POLL_MS);
  }
}

start();
