// Decides whether all is well, and what to do otherwise.
import { lacksRights } from './api.js';
import { bytes, count, duration, plural } from './format.js';

const LOW_DISK_SHARE = 0.05;
const LONG_LAG_MS = 60000;
const LONG_WAIT_MS = 1000;
/** A transaction that reads nothing gives up its history within this time. */
const LONG_HOLD_MS = 5000;

const warning = (sentence, remedy, view) => ({ level: 'warn', sentence, remedy, view });

const setting = (rows, name) => rows.find(row => row.SETTING_NAME === name)?.SETTING_VALUE;

function* nodeFindings(health, { stores = [], replication = [], history = [] }) {
  const missing = new Set([...Object.keys(health.missing), ...stores.filter(store => !store.ALIVE && store.STATE !== 'GONE').map(store => store.ADDRESS)]);
  for (const node of missing) {
    yield warning(`The node ${node} does not answer, but the database still serves.`,
      'Start the node again before another one fails. If its disk is lost, start it with an empty directory and --replace-lost (REPLACE_LOST=TRUE in a URL).');
  }
  for (const node of (health.slow ?? []).filter(each => !missing.has(each))) {
    yield warning(`The node ${node} has delayed commits, so it reads at the leader.`,
      'Check its disk, its garbage collections and its network. It reads its own replica again once it keeps up.');
  }
  if (health.onlyCopy) yield warning('The data are not replicated.', health.onlyCopy);
  for (const store of stores.filter(each => each.ALIVE && each.AVAILABLE_BYTES < each.CAPACITY_BYTES * LOW_DISK_SHARE)) {
    yield warning(`The disk of ${store.ADDRESS} has only ${bytes(store.AVAILABLE_BYTES)} left.`, 'Free space on it, or add a node. A full disk rejects writes.');
  }
  const heldBackMs = Number(setting(history, 'safe_point_held_back_ms'));
  if (heldBackMs >= LONG_HOLD_MS) {
    yield warning(`Deleted rows stay ${duration(heldBackMs)} longer than retention_ms says, and fill the disks.`,
      `They are kept for ${setting(history, 'safe_point_held_back_by')}.`, 'sessions');
  }
  for (const { REGIONS, LED, DEGRADED } of replication) {
    if (LED < REGIONS) yield warning(`No leader is known for ${plural(REGIONS - LED, 'Region')}.`, 'An election takes seconds. If it lasts longer, read the logs of the nodes.', 'regions');
    if (DEGRADED && !missing.size) yield warning(`A replica does not answer in ${plural(DEGRADED, 'Region')}.`, 'If this lasts, read the log of its node.', 'regions');
  }
}

function* workFindings({ instances = [], sessions = [], idleHolders = [], backups = [], jobs = [], schedules = [], subscriptions = [] }) {
  for (const session of idleHolders) {
    yield warning(`Session ${session.SESSION_ID} holds locks and runs no statement. Its transaction is ${duration(session.TRANSACTION_MS)} old.`,
      `It belongs to ${session.INSTANCE}, which may have forgotten a commit. Writers of its rows fail until it ends.`, 'sessions');
  }
  const waiting = sessions.filter(session => session.STATE === 'WAITING' && session.STATEMENT_MS >= LONG_WAIT_MS);
  if (waiting.length) {
    yield warning(`${plural(waiting.length, 'session')} ${waiting.length === 1 ? 'waits' : 'wait'} for a lock, for up to ${duration(Math.max(...waiting.map(each => each.STATEMENT_MS)))}.`,
      'Find the session that holds the lock, and end it if it is stuck.', 'sessions');
  }
  for (const backup of backups.filter(each => each.STATE === 'FAILED')) {
    yield warning(`The backups of ${backup.DATABASE_NAME} have failed.`, backup.UNSAVED_SECONDS == null ? backup.MESSAGE : `A total loss would cost the last ${duration(1000 * backup.UNSAVED_SECONDS)}. ${backup.MESSAGE}`, 'jobs');
  }
  for (const schedule of schedules.filter(each => each.LAST_STATE === 'FAILED')) {
    yield warning(`The last run of the schedule '${schedule.SCHEDULE_NAME}' has failed.`, `Remove the cause before the next run: ${schedule.LAST_ERROR}`, 'jobs');
  }
  for (const { SUBSCRIPTION_NAME: name, STATE, LAG_MS, LAST_ERROR } of subscriptions) {
    if (STATE === 'LOST') {
      yield warning(`The subscription '${name}' has lost changes.`, 'Bring its consumer up to date from the tables, then remove it with FLOTILLA_UNSUBSCRIBE.', 'jobs');
    } else if (LAG_MS >= LONG_LAG_MS) {
      yield warning(`The subscription '${name}' is ${duration(LAG_MS)} behind, and keeps the history since then.`,
        LAST_ERROR ? `Its listener fails: ${LAST_ERROR}` : 'Start its listener, or remove it with FLOTILLA_UNSUBSCRIBE.', 'jobs');
    }
  }
  for (const job of jobs.filter(each => each.STATE === 'INTERRUPTED')) {
    yield warning(`Job ${job.JOB_ID} is interrupted.`, 'If no process continues it, repeat its command or cancel it.', 'jobs');
  }
  for (const instance of instances.filter(each => !each.ANSWERS)) {
    yield warning(`There is no answer from ${instance.INSTANCE}.`, 'Check whether its process is paused or overloaded. Its sessions may hold locks.');
  }
}

const errorOf = data => Object.values(data).map(rows => rows.error).find(each => each && !lacksRights(each));

/** The views show only the database of the login, so these findings have no link. */
function* otherFindings(others = []) {
  for (const [name, data] of others) {
    for (const { sentence, remedy } of workFindings(data)) yield warning(`Database ${name}: ${sentence}`, `${remedy} Open the console for ${name} to see more.`);
  }
}

/** Returns the findings, the most urgent first. There is always one. `data` has the rows of the queries that have ended, `others` those of each other database. */
export function findings(health, data, others) {
  if (health?.problem) {
    return [{ level: 'bad', sentence: health.isUnknown ? 'The state of the database is unknown.' : 'The database serves no statements.', remedy: health.problem }];
  }
  const found = health ? [...nodeFindings(health, data), ...workFindings(data), ...otherFindings(others)] : [];
  const error = errorOf(data);
  if (error) found.push(warning('A query of the console has failed.', error.message));
  if (found.length) return found;
  if (!health || !others) return [{ level: 'pending', sentence: 'Asking the nodes …', remedy: '' }];
  const nodes = health.nodes.length === 1 ? 'the node answers' : `all ${count(health.nodes.length)} nodes answer`;
  const historyMs = Number(setting(data.history, 'safe_point_age_ms'));
  const unchecked = [...others].filter(([, each]) => errorOf(each)).map(([name, each]) => ` · ${name} is not checked: ${errorOf(each).message}`);
  return [{
    level: 'good',
    sentence: `All is well: ${nodes}, and the database serves.`,
    remedy: data.replication.error ? 'Only administrators see disks, replicas, jobs and backups, and the other databases, so these are not checked.'
      : `${plural(data.replication[0].REGIONS, 'Region')} · ${plural(data.instances.length, 'instance')} · ${plural(data.instances.reduce((sum, each) => sum + Number(each.SESSIONS ?? 0), 0), 'session')}`
        + (historyMs ? ` · ${duration(historyMs)} of history` : '')
        + (data.backups.length ? '' : ' · no backup schedule') + (others.size ? ` · ${plural(others.size + 1, 'database')}` : '') + unchecked.join(''),
  }];
}
