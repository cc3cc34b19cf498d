// Schema changes, imports, backups and statements in batches, their schedules, and subscriptions.
import { attempt, query } from './api.js';
import { badge, button, card, code, confirmAction, element, meter, note, show, table } from './elements.js';
import { duration } from './format.js';

const LEVELS = { RUNNING: 'info', DONE: 'good', FAILED: 'bad', INTERRUPTED: 'warn', ACTIVE: 'good', WAITING: 'warn', FAILING: 'bad', LOST: 'bad' };

const root = element('div.stack', note('Loading …'));
const state = row => badge(row.STATE.toLowerCase(), LEVELS[row.STATE]);
const isOpen = job => ['RUNNING', 'INTERRUPTED'].includes(job.STATE);
const cancel = job => confirmAction(`Cancel job ${job.JOB_ID}?`, element('pre', job.DESCRIPTION), 'Cancel job', () => query('cancelJob', job.JOB_ID).then(refresh));

async function refresh() {
  const all = await attempt('jobs');
  const backups = await attempt('backups');
  const schedules = await attempt('schedules');
  const subscriptions = await attempt('subscriptions');
  show(root, card('Backup schedules', table(backups, ['No backups are scheduled. For continuous backups, add ', code('BACKUPS=LOCATION'), ' to the URL, or start the servers with ', code('--backups LOCATION'), '.'], [
    ['Database', each => each.DATABASE_NAME],
    ['Schedule', each => each.SCHEDULE],
    ['Last backup', each => [state(each), each.AGE_SECONDS != null && ` ${duration(1000 * each.AGE_SECONDS)} ago`], 'unbroken'],
    ['A total loss would cost', each => each.UNSAVED_SECONDS == null ? 'everything' : `the last ${duration(1000 * each.UNSAVED_SECONDS)}`, 'unbroken'],
    ['Result', each => each.MESSAGE],
  ])), card('Scheduled statements', table(schedules, ['No statements are scheduled. To let rows expire: ', code("CALL FLOTILLA_SCHEDULE('old visits', '10min', 'DELETE FROM visits WHERE expires < CURRENT_TIMESTAMP')")], [
    ['Name', each => each.SCHEDULE_NAME],
    ['Schema', each => each.SCHEMA_NAME],
    ['Every', each => duration(1000 * each.INTERVAL_SECONDS), 'unbroken'],
    ['Statement', each => [code(each.STATEMENT), each.LAST_ERROR && element('p.error', each.LAST_ERROR)], 'statement'],
    ['Last run', each => [state({ STATE: each.LAST_STATE }), ' ', each.LAST_ENDED?.replace(/\.\d+/, '')], 'unbroken'],
    ['Rows', each => each.LAST_ROWS, 'number'],
  ])), card('Subscriptions', table(subscriptions, 'There are no subscriptions. Listeners with a name appear here.', [
    ['Name', each => each.SUBSCRIPTION_NAME],
    ['Tables', each => each.TABLE_NAMES || 'all'],
    ['State', state],
    ['Lag', each => duration(each.LAG_MS), 'unbroken'],
    ['Consumer', each => [each.CONSUMER, each.LAST_ERROR && element('p.error', each.LAST_ERROR)], 'statement'],
  ])), card('Jobs', table(all, 'There are no jobs. Schema changes, imports, backups and statements in batches appear here.', [
    ['Job', job => [element('strong', job.JOB_ID), ' ', job.KIND.toLowerCase()]],
    ['Description', job => [code(job.DESCRIPTION), job.ERROR && element('p.error', job.ERROR)], 'statement'],
    ['State', state],
    ['Progress', job => isOpen(job) && [meter(job.PERCENT_DONE / 100), ' ', job.PHASE, job.REMAINING_MS != null && `, ${duration(job.REMAINING_MS)} left`]],
    ['Started', job => job.STARTED?.replace(/\.\d+/, '')],
    ['Ended', job => job.ENDED?.replace(/\.\d+/, '')],
    ['', job => isOpen(job) && button('Cancel', () => cancel(job), 'danger')],
  ])));
}

export const jobs = { title: 'Jobs', root, refresh };
