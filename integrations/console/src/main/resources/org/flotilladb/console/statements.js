// The statements that have taken the most time, with their plans.
import { attempt } from './api.js';
import { card, code, element, meter, note, show, table } from './elements.js';
import { count, duration } from './format.js';

const root = element('div.stack', note('Loading …'));
let rows = [], opened;

function statement(row) {
  const key = `${row.USER_NAME} ${row.KIND} ${row.STATEMENT}`;
  const onclick = () => {
    opened = opened === key ? undefined : key;
    render();
  };
  return [element('button.disclosure', { onclick, 'aria-expanded': String(opened === key) }, code(row.STATEMENT)),
    opened === key && [element('pre.plan', row.PLAN ?? 'This statement has no plan.'),
      note([row.USER_NAME && `User ${row.USER_NAME}`, `${count(row.REQUESTS)} requests`,
        row.LOCAL_SHARE != null && `${Math.round(100 * row.LOCAL_SHARE)}% of the calls needed none`].filter(Boolean).join(' · '))]];
}

function render() {
  show(root, card(['Statements by total time', element('span.note', 'Of all running instances; at most 200. Select one for its plan')], table(rows, 'No statement has run yet.', [
    ['Statement', statement, 'statement'],
    ['Total', row => [duration(row.TOTAL_MS), ' ', meter(row.TOTAL_MS / rows[0].TOTAL_MS)], 'number'],
    ['Calls', row => count(row.CALLS), 'number'],
    ['Mean', row => duration(row.MEAN_MS), 'number'],
    ['Longest', row => duration(row.MAX_MS), 'number'],
    ['Rows', row => count(row.ROW_COUNT), 'number'],
    ['Errors', row => count(row.ERRORS || null), 'number'],
    ['Conflicts', row => count(row.CONFLICTS || null), 'number'],
  ])));
}

export const statements = {
  title: 'Statements',
  root,
  async refresh() {
    rows = await attempt('statements');
    render();
  },
};
