// The map of the key space: a tile for each Region, in key order, under each table that has keys in it.
import { attempt } from './api.js';
import { badge, button, card, element, failure, note, show } from './elements.js';
import { bytes, count, plural } from './format.js';

const COLORS = ['--blue', '--teal', '--violet', '--amber', '--pink', '--olive'];
const MAX_LARGE_TILES = 40;
const TABLES_REFRESH_MS = 10_000;
const LOOKUPS_PER_REFRESH = 25;

const root = element('div.stack', note('Loading …'));
let all = [], stores = [], tables = [], tablesMs = 0;
let coloring = 'Leader', selectedId;

/** TABLE_NAME is null for a Region with several tables. Looking them up costs a query for each table, so it is repeated only after a change. */
const shared = new Map();

const nameOf = table => `${table.TABLE_SCHEMA}.${table.TABLE_NAME}`;
const load = region => region.WRITES_PER_SECOND + region.READS_PER_SECOND;
const ids = list => list ? list.split(',').map(peer => peer.split(' ')[0]) : [];
const storeOf = id => stores.find(store => store.STORE_ID === id);
const colorOf = id => `var(${COLORS[stores.indexOf(storeOf(id)) % COLORS.length] ?? '--muted'})`;
const isDown = (region, id) => ids(region.DOWN_PEERS).includes(id) || storeOf(id)?.ALIVE === false;
const dot = (id, down) => element('i.dot' + (down ? '.down' : ''), { style: `--color:${colorOf(id)}` });

async function findSharedRegions() {
  const version = all.filter(region => !region.TABLE_NAME).map(region => `${region.REGION_ID}/${region.RANGE_VERSION}`).join();
  const names = new Set(tables.map(nameOf));
  [...shared.keys()].filter(name => !names.has(name)).forEach(name => shared.delete(name));
  for (const table of tables.filter(each => shared.get(nameOf(each))?.version !== version).slice(0, LOOKUPS_PER_REFRESH)) {
    const found = await attempt('regionsOfTable', nameOf(table));
    if (!found.error) shared.set(nameOf(table), { version, ids: new Set(found.map(region => region.REGION_ID)) });
  }
}

function groups() {
  const ofTables = tables.map(table => {
    const name = nameOf(table), others = shared.get(name)?.ids;
    return {
      name,
      summary: ` · ${plural(table.ROW_COUNT, 'row')} · ${bytes(table.ROW_BYTES + table.INDEX_BYTES)}`,
      members: all.filter(region => region.TABLE_NAME ? region.TABLE_NAME === name : others?.has(region.REGION_ID)),
    };
  });
  ofTables.sort((a, b) => all.indexOf(a.members[0]) - all.indexOf(b.members[0]) || a.members.length - b.members.length);
  const placed = new Set(ofTables.flatMap(group => group.members));
  return [...ofTables, { name: 'Catalog and other keys', summary: '', members: all.filter(region => !placed.has(region)) }].filter(group => group.members.length);
}

function select(id) {
  selectedId = id;
  render();
}

function tile(region, most) {
  const share = { Leader: 0.3, Size: region.SIZE_BYTES / most.Size, Load: load(region) / most.Load }[coloring];
  const color = coloring === 'Leader' ? colorOf(region.LEADER_STORE) : `var(${coloring === 'Size' ? '--blue' : '--amber'})`;
  return element('button.tile' + (region.TABLE_NAME ? '' : '.shared'), {
    style: `--color:${color};--strength:${Math.round(6 + 70 * share)}%;--load:${Math.round(100 * load(region) / most.Load)}%`,
    title: `Region ${region.REGION_ID}: ${region.KEY_RANGE}`,
    'aria-pressed': String(region.REGION_ID === selectedId),
    onclick: () => select(region.REGION_ID),
  }, all.length <= MAX_LARGE_TILES && [element('strong', `Region ${region.REGION_ID}`), element('span', `${bytes(region.SIZE_BYTES)} · ${count(load(region))}/s`)],
  element('span.dots', ids(region.PEERS).map(id => dot(id, isDown(region, id)))));
}

function details(region) {
  if (!region) return element('aside.card.unselected', note('Select a Region to see its keys, replicas and load.'));
  const replica = peer => {
    const [id, ...role] = peer.split(' ');
    return element('div', dot(id, isDown(region, id)), ` ${storeOf(id)?.ADDRESS ?? id} ${role.join(' ')} `, id === region.LEADER_STORE && badge('Leader'), ' ',
      isDown(region, id) ? badge('No answer', 'bad') : ids(region.PENDING_PEERS).includes(id) && badge('Lacks data', 'warn'));
  };
  return element('aside.card', element('h2', `Region ${region.REGION_ID}`, button('Close', () => select())), element('dl', Object.entries({
    Keys: region.KEY_RANGE,
    Replicas: region.PEERS.split(',').map(replica),
    Size: `${bytes(region.SIZE_BYTES)}, ${plural(region.KEY_COUNT, 'version')}`,
    Load: `${count(region.WRITES_PER_SECOND)} writes/s, ${count(region.READS_PER_SECOND)} reads/s`,
  }).map(([term, value]) => [element('dt', term), element('dd', value)])));
}

function render() {
  if (all.error) return show(root, card('Key space', failure(all.error)));
  const most = { Size: Math.max(1, ...all.map(region => region.SIZE_BYTES)), Load: Math.max(10, ...all.map(load)) };
  const choice = name => element('button', { 'aria-pressed': String(name === coloring), onclick: () => { coloring = name; render(); } }, name);
  show(root, element('section.card',
    element('h2', (all.hasMore ? 'The first ' : '') + plural(all.length, 'Region'), element('span.choices', Object.keys({ Leader: 0, ...most }).map(choice))),
    element('div.legend', stores.map(store => element('span', dot(store.STORE_ID, !store.ALIVE), ` ${store.ADDRESS} `,
      element('span.note', store.ALIVE ? `leads ${count(all.filter(region => region.LEADER_STORE === store.STORE_ID).length)}` : 'no answer')))),
    note({ Leader: 'A tile has the color of its leader.', Size: `The strongest color is ${bytes(most.Size)}.`, Load: `The strongest color is ${count(most.Load)} reads and writes per second.` }[coloring],
      ' Dots are replicas, and the bar is the load. A dashed Region also has keys outside the table.')),
  element('div.map',
    element('div.groups' + (all.length <= MAX_LARGE_TILES ? '.large' : ''), groups().map(({ name, summary, members }) => element('section.card' + (members.length > 3 ? '.wide' : ''),
      element('h2', name, element('span.note', plural(members.length, 'Region') + summary)), element('div.tiles', members.map(region => tile(region, most)))))),
    details(all.find(region => region.REGION_ID === selectedId))));
}

export const regions = {
  title: 'Regions',
  root,
  async refresh() {
    stores = await attempt('stores');
    all = await attempt('regions');
    if (!all.error && Date.now() - tablesMs > TABLES_REFRESH_MS) {
      tables = await attempt('tables');
      tablesMs = Date.now();
    }
    if (!all.error) await findSharedRegions();
    render();
  },
};
