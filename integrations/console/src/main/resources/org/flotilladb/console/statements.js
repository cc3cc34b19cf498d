// The statements that have taken the most time, with their plans.
import { attempt } from './api.js';
import { card, code, element, failure, meter, note, openDialog, show, table } from './elements.js';
import { count, duration } from './format.js';

/** The database sorts, because the slowest statement may not be among those with the most time in all. */
const ORDERS = [
  { title: 'Total', subject: 'total time', query: 'statements', column: 'TOTAL_MS' },
  { title: 'Mean', subject: 'mean time', query: 'statementsByMean', column: 'MEAN_MS' },
  { title: 'Longest', subject: 'longest time', query: 'statementsByLongest', column: 'MAX_MS' },
];

const root = element('div.stack', note('Loading …'));
let order = ORDERS[0];

async function showPlan(row) {
  const plan = element('div', note('Loading …'));
  openDialog('wide', 'Statement', [element('pre', row.STATEMENT),
    note([row.USER_NAME && `User ${row.USER_NAME}`, `${count(row.REQUESTS)} requests`,
      row.LOCAL_SHARE != null && `${Math.round(100 * row.LOCAL_SHARE)}% of the calls needed none`].filter(Boolean).join(' · ')),
    element('h2', 'Plan'), plan], 'Close');
  const plans = await attempt('plans', row.STATEMENT);
  const found = plans.find(each => each.KIND === row.KIND && each.USER_NAME === row.USER_NAME);
  show(plan, plans.error ? failure(plans.error) : element('pre.plan', found?.PLAN ?? 'This statement has no plan.'));
}

function sortButton(by) {
  const onclick = () => {
    order = by;
    refresh();
  };
  return element('button', { type: 'button', onclick, 'aria-pressed': String(by === order) }, by.title);
}

async function refresh() {
  const asked = order;
  const rows = await attempt(asked.query);
  if (asked !== order) return;
  const time = by => [by.title, row => [duration(row[by.column]), by === order && [' ', meter(row[by.column] / rows[0][by.column])]], 'number', sortButton(by)];
  show(root, card([`Statements by ${order.subject}`, element('span.note', 'Of all running instances; at most 200. Select one for its plan')],
    element('div.choices.narrow', ORDERS.map(sortButton)),
    table(rows, 'No statement has run yet.', [
      ['Statement', row => element('button.disclosure', { onclick: () => showPlan(row) }, code(row.STATEMENT)), 'statement'],
      ...ORDERS.map(time),
      ['Calls', row => count(row.CALLS), 'number'],
      ['Rows', row => count(row.ROW_COUNT), 'number'],
      ['Errors', row => count(row.ERRORS || null), 'number'],
      ['Conflicts', row => count(row.CONFLICTS || null), 'number'],
    ])));
}

export const statements = { title: 'Statements', root, refresh };
