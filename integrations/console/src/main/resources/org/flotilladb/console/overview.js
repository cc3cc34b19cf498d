// The first view: the verdict, the charts, the nodes and the instances.
import { attempt } from './api.js';
import { chartCards } from './charts.js';
import { badge, card, element, meter, show, table } from './elements.js';
import { bytes, count } from './format.js';
import { findings } from './verdict.js';

const verdict = element('div');
const lists = element('div.stack');
const data = {};
let health, others;

/** The queries whose rows belong to one database. */
const OF_DATABASE = ['sessions', 'idleHolders', 'jobs', 'schedules', 'subscriptions'];

function state({ address, store }) {
  if (health.isUnknown) return badge('Unknown');
  if (address in health.missing || store?.ALIVE === false) return [badge('No answer', 'bad'), ' ', element('span.note', health.missing[address])];
  if (health.slow?.includes(address)) return badge('Slow', 'warn');
  return !store || store.STATE === 'UP' ? badge('Up', 'good') : badge(store.STATE, 'warn');
}

/** The health check names the nodes without SQL. Their figures are left out while they may be old. */
function nodeTable() {
  const stores = health.problem ? [] : data.stores ?? [];
  const nodes = stores.length ? stores.map(store => ({ address: store.ADDRESS, store })) : health.nodes.map(address => ({ address }));
  const figure = (title, column, text) => [title, ({ address, store }) => store.ALIVE && !(address in health.missing) ? text(store[column]) : '', 'number'];
  return table(nodes, 'No node is known.', [
    ['Node', node => [element('strong', node.address), ' ', element('span.note', node.store?.LABELS)]],
    ['State', state],
    ...stores.length ? [
      figure('Replicas', 'REGIONS', count), figure('Leaders', 'LEADERS', count),
      figure('Writes/s', 'WRITES_PER_SECOND', count), figure('Reads/s', 'READS_PER_SECOND', count), figure('Data', 'SIZE_BYTES', bytes),
      ['Disk', ({ store }) => store.CAPACITY_BYTES ? [meter(1 - store.AVAILABLE_BYTES / store.CAPACITY_BYTES), ` ${bytes(store.AVAILABLE_BYTES)} free`] : '–'],
    ] : [],
  ]);
}

function render() {
  const found = findings(health, data, others);
  show(verdict, element('section.verdict.' + found[0].level, { role: 'status' }, found.map(({ sentence, remedy, view }, i) => element('div',
    element(i ? 'h2' : 'h1', sentence), element('p', remedy, ' ', view && element('a', { href: '#' + view }, `Open ${view}`))))));
  show(lists, health && card('Nodes', nodeTable()), data.instances && !health?.problem && card('Instances', table(data.instances, 'No instance has answered.', [
    ['Process', each => [each.INSTANCE, ' ', !each.ANSWERS && badge('No answer', 'bad')]],
    ['Node', each => each.NODE],
    ['Sessions', each => count(each.SESSIONS), 'number'],
    ['Statements', each => count(each.CALLS), 'number'],
    ['Conflicts', each => count(each.CONFLICTS), 'number'],
  ])));
}

export const overview = {
  title: 'Overview',
  root: element('div.stack', verdict, chartCards, lists),
  open: render,
  showHealth(found) {
    health = found;
    render();
  },
  async refresh(instances) {
    data.instances = instances;
    for (const name of ['stores', 'replication', 'history', 'backups', 'otherDatabases', ...OF_DATABASE]) {
      if (!overview.root.isConnected) return;
      data[name] = await attempt(name);
    }
    const found = new Map();
    for (const { DATABASE_NAME } of data.otherDatabases) {
      if (!overview.root.isConnected) return;
      found.set(DATABASE_NAME, {});
      for (const name of ['instances', ...OF_DATABASE]) found.get(DATABASE_NAME)[name] = await attempt(name, '', DATABASE_NAME);
    }
    others = found;
    render();
  },
};
