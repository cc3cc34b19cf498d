// Charts of the last minutes, from the growth of the counters of each instance.
import { element, show } from './elements.js';
import { count, duration } from './format.js';

const MAX_SAMPLES = 300;
const MIN_SPAN_SECONDS = 30;
const MAX_GAP_SECONDS = 30;

const times = [];
const charts = [
  { title: 'Throughput', color: '--blue', text: value => `${count(value)} statements/s` },
  { title: 'Latency', color: '--violet', text: value => `${duration(value)} mean`, axis: duration },
  { title: 'Conflicts', color: '--amber', text: value => `${count(value)} per second` },
].map(chart => ({ ...chart, values: [], figure: element('strong', '–'), area: element('div.plot') }));
let before = { seconds: 0, instances: new Map() };

export const chartCards = element('div.charts', charts.map(chart => element('section.card', element('h2', chart.title, chart.figure), chart.area)));

const nameOf = instance => `${instance.INSTANCE} ${instance.NODE}`;

/** An instance counts only if both samples have it and it has not restarted between them. */
export function addSample(instances) {
  const seconds = Date.now() / 1000;
  const answered = instances.filter(each => each.ANSWERS);
  const pairs = answered.map(now => [now, before.instances.get(nameOf(now))]).filter(([now, old]) => old && now.CALLS >= old.CALLS);
  const growth = column => pairs.reduce((sum, [now, old]) => sum + now[column] - old[column], 0);
  const elapsed = seconds - before.seconds;
  const calls = growth('CALLS');
  const isKnown = pairs.length && elapsed < MAX_GAP_SECONDS;
  const values = isKnown ? [calls / elapsed, calls ? growth('TOTAL_MS') / calls : null, growth('CONFLICTS') / elapsed] : [];
  times.push(seconds);
  charts.forEach((chart, i) => chart.values.push(values[i] ?? null));
  if (times.length > MAX_SAMPLES) [times, ...charts.map(chart => chart.values)].forEach(list => list.shift());
  before = { seconds, instances: new Map(answered.map(each => [nameOf(each), each])) };
  charts.forEach(draw);
}

const color = name => getComputedStyle(document.body).getPropertyValue(name).trim();

function showFigure(chart) {
  const value = chart.values[chart.plot?.cursor.idx ?? times.length - 1];
  show(chart.figure, value == null ? '–' : chart.text(value));
}

function options(chart) {
  const axis = { stroke: () => color('--muted'), grid: { stroke: () => color('--line'), width: 1 }, ticks: { show: false }, font: '11px system-ui' };
  const clock = seconds => new Date(seconds * 1000).toLocaleTimeString('en-GB');
  return {
    width: chart.area.clientWidth,
    height: chart.area.clientHeight,
    legend: { show: false },
    cursor: { y: false, drag: { x: false } },
    hooks: { setCursor: [() => showFigure(chart)] },
    scales: {
      x: { range: () => [Math.min(times[0], times.at(-1) - MIN_SPAN_SECONDS), times.at(-1)] },
      y: { range: (plot, least, most) => [0, Math.max(1, most * 1.15)] },
    },
    axes: [
      { ...axis, size: 28, gap: 10, space: 90, grid: { show: false }, values: (plot, ticks) => ticks.map(clock) },
      { ...axis, size: 54, space: 28, values: (plot, ticks) => ticks.map(chart.axis ?? (tick => tick.toLocaleString('en-US'))) },
    ],
    series: [{}, { stroke: () => color(chart.color), fill: () => color(chart.color) + '22', width: 2, points: { size: 4 } }],
  };
}

function draw(chart) {
  const { clientWidth: width, clientHeight: height } = chart.area;
  if (!width || !times.length) return;
  chart.plot ??= new uPlot(options(chart), [times, chart.values], chart.area);
  chart.plot.setSize({ width, height });
  chart.plot.setData([[...times], [...chart.values]]);
  showFigure(chart);
}

new ResizeObserver(() => charts.forEach(draw)).observe(chartCards);
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => charts.forEach(draw));
