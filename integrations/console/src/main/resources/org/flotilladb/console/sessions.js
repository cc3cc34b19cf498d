// The sessions and locks of all instances, with the buttons that cancel a statement and end a session.
import { attempt, query } from './api.js';
import { badge, button, card, code, confirmAction, element, note, show, table } from './elements.js';
import { duration, plural } from './format.js';

const MAX_SESSIONS = 500;
const STATES = { WAITING: 'warn', RUNNING: 'good', 'IDLE IN TRANSACTION': 'info', 'NO ANSWER': 'bad', IDLE: '' };

const root = element('div.stack', note('Loading …'));

function ask(session, name, question, effect, label) {
  confirmAction(question, [element('p', effect), note(session.INSTANCE), element('pre', session.STATEMENT ?? 'No statement yet')], label, async () => {
    const [{ FOUND }] = await query(name, session.SESSION_ID);
    if (!FOUND) throw new Error('The session has already ended, or its instance does not answer.');
    refresh();
  });
}

const actions = session => session.SESSION_ID != null && element('div.actions',
  ['RUNNING', 'WAITING'].includes(session.STATE) && button('Cancel', () => ask(session, 'cancel',
    `Cancel the statement of session ${session.SESSION_ID}?`, 'The statement that it runs fails. Its connection stays open.', 'Cancel statement')),
  button('End', () => ask(session, 'terminate',
    `End session ${session.SESSION_ID}?`, 'Its transaction is rolled back, its locks are released, and its connection is closed.', 'End session'), 'danger'));

async function refresh() {
  const all = await attempt('sessions');
  const locks = await attempt('locks');
  const waiters = new Map();
  all.filter(each => each.BLOCKED_BY != null).forEach(each => waiters.set(each.BLOCKED_BY, (waiters.get(each.BLOCKED_BY) ?? 0) + 1));
  const rank = session => waiters.has(session.SESSION_ID) && session.BLOCKED_BY == null ? -1 : Object.keys(STATES).indexOf(session.STATE);
  all.sort((a, b) => rank(a) - rank(b));
  const total = all.length;
  all.length = Math.min(total, MAX_SESSIONS);
  show(root, card(['Sessions', element('span.note', total > MAX_SESSIONS ? `The ${MAX_SESSIONS} most active of ${total}` : 'Those that block others come first')],
    table(all, 'No other session is open.', [
      ['Session', each => [element('strong', each.SESSION_ID), ' ', element('span.note', each.USER_NAME)]],
      ['Instance', each => [element('div', each.INSTANCE), element('div.note', each.NODE)]],
      ['State', each => [badge(each.STATE.toLowerCase(), STATES[each.STATE]), ' ',
        waiters.has(each.SESSION_ID) && badge(`blocks ${plural(waiters.get(each.SESSION_ID), 'session')}`, 'bad'),
        each.BLOCKED_BY != null && element('div.note', `for session ${each.BLOCKED_BY}`)]],
      ['Statement', each => each.STATEMENT && code(each.STATEMENT), 'statement'],
      ['Running', each => duration(each.STATEMENT_MS), 'number'],
      ['Transaction', each => duration(each.TRANSACTION_MS), 'number'],
      ['', actions],
    ])),
  card(['Locks', element('span.note', 'Those with waiters come first; at most 200')], table(locks, 'No row is locked.', [
    ['Table', each => each.TABLE_NAME],
    ['Key', each => code(each.LOCKED_KEY)],
    ['Holder', each => each.HOLDER ?? 'a job, or a process that has ended'],
    ['Transaction', each => duration(each.TRANSACTION_MS), 'number'],
    ['Waiters', each => each.WAITERS?.slice(1, -1)],
  ])));
}

export const sessions = { title: 'Sessions', root, refresh };
