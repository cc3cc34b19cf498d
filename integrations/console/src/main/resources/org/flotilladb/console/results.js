// The result of a statement of the editor, on the page and as a file.
import { button, code, element, note } from './elements.js';
import { count, duration, plural, quoted } from './format.js';

/** More cells would block the page for seconds. A saved file has all rows of the response. */
const MAX_CELLS = 30_000;

const isNumber = (value, column) => column.kind === 'number' && /^-?\d+(\.\d+)?(E[+-]?\d+)?$/i.test(value);

/** A spreadsheet runs text that begins like a formula. An apostrophe keeps it text. */
const csvText = text => quoted(/^\s*[=+\-@]|^[\t\r]/.test(text) ? `'${text}` : text);

function csv({ columns, rows }) {
  const field = (value, i) => value === null ? '' : isNumber(value, columns[i]) ? value : csvText(value);
  return [columns.map(column => csvText(column.name)), ...rows.map(row => row.map(field))].map(line => line.join(',') + '\r\n').join('');
}

/** Numbers are copied as text, so that none is rounded. Columns with the same name get a number. */
function json({ columns, rows }) {
  const names = columns.map(column => column.name);
  names.forEach((name, i) => {
    const isRepeated = names.indexOf(name) < i;
    for (let number = i + 1; isRepeated && names.indexOf(names[i]) !== names.lastIndexOf(names[i]); number++) names[i] = `${name}_${number}`;
  });
  const isWholeList = (value, column) => column.kind === 'list' && value.endsWith(']');
  const member = (value, i) => `${JSON.stringify(names[i])}: ` + (value === null || isNumber(value, columns[i]) || isWholeList(value, columns[i]) ? value
    : columns[i].kind === 'boolean' ? value.toLowerCase() : JSON.stringify(value));
  return `[\n${rows.map(row => `  {${row.map(member).join(', ')}}`).join(',\n')}\n]\n`;
}

function save(name, text) {
  const href = URL.createObjectURL(new Blob([text]));
  element('a', { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

function grid({ columns }, rows) {
  const cell = (value, i) => value === null ? element('td.null.' + columns[i].kind, 'NULL') : element('td.' + columns[i].kind, element('div', value));
  return element('div.scroll.grid', { tabindex: 0 }, element('table',
    element('thead', element('tr', element('th'), columns.map(column => element('th.' + column.kind, column.name)))),
    element('tbody', rows.map((row, i) => element('tr', element('td.null.number', i + 1), row.map(cell))))));
}

/** @param among the number of results that share the page */
export function resultCard(result, among) {
  const title = result.sql && code(result.sql);
  if (result.error) {
    return element('section.card.result', title, element('p.error', result.error, result.state && ` (SQLState ${result.state})`), result.notice && element('p.notice', result.notice));
  }
  const took = duration(result.durationUs / 1000);
  if (!result.rows) return element('section.card.result', title, note(`${result.count != null ? plural(result.count, 'row') + ' changed' : 'Done'} in ${took}`));
  const shown = result.rows.slice(0, Math.ceil(MAX_CELLS / among / result.columns.length));
  return element('section.card.result', title,
    element('div.toolbar', element('strong', (result.hasMore ? 'The first ' : '') + plural(result.rows.length, 'row')), element('span.note', took),
      element('span.actions', button('Save CSV', () => save('result.csv', csv(result))), button('Save JSON', () => save('result.json', json(result))))),
    result.hasMore && element('p.notice', 'The result has more rows, which are neither shown nor saved. Narrow the query, or write all rows with ', code('./flotilla export'), '.'),
    result.hasCutValues && element('p.notice', 'Long values are cut and end with …, also in a saved file.'),
    shown.length < result.rows.length && element('p.notice', `The page shows ${count(shown.length)} of these rows. A saved file has all of them.`),
    grid(result, shown));
}
