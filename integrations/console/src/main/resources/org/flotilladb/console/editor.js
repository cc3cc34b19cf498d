// The SQL editor, with the schema and the history beside it.
import { attempt, call, login } from './api.js';
import { badge, button, code, element, failure, note, show } from './elements.js';
import { quoted } from './format.js';
import { resultCard } from './results.js';

const MAX_HISTORY = 50;
const MAX_HISTORY_CHARS = 20_000;

const input = element('div.input'), toolbar = element('div.toolbar'), results = element('div.stack.results');
const schema = element('div.schema'), past = element('div.history');
let text, running = false, inTransaction = false, completions = {};

const historyKey = () => `history ${login().user} ${login().database}`;
const history = () => JSON.parse(localStorage.getItem(historyKey())) ?? [];

/** The history is on the disk of the browser, so it omits passwords. */
function remember(sql) {
  if (sql.length > MAX_HISTORY_CHARS || /password|passphrase/i.test(sql)) return;
  localStorage.setItem(historyKey(), JSON.stringify([sql, ...history().filter(each => each !== sql)].slice(0, MAX_HISTORY)));
}

function replaceText(sql) {
  text.setValue(sql);
  text.execCommand('goDocEnd');
  text.focus();
}

function showHistory() {
  const clear = () => {
    localStorage.removeItem(historyKey());
    showHistory();
  };
  show(past, element('h2', 'History', history().length > 0 && button('Clear', clear)),
    history().length ? history().map(sql => element('button.entry', { title: sql, onclick: () => replaceText(sql) }, code(sql))) : note('Statements that you run appear here.'));
}

async function showSchema() {
  const columns = await attempt('columns');
  // FLOTILLA has the case that the database gives to names without quotes.
  const plain = columns.some(column => column.TABLE_SCHEMA === 'flotilla') ? /^[a-z_][a-z\d_]*$/ : /^[A-Z_][A-Z\d_]*$/;
  const keywords = CodeMirror.resolveMode('text/x-sql').keywords;
  const written = name => plain.test(name) && !keywords[name.toLowerCase()] ? name : quoted(name);
  const isSystem = column => column.TABLE_SCHEMA.toUpperCase() === 'FLOTILLA';
  const tables = new Map();
  for (const column of columns.sort((a, b) => isSystem(a) - isSystem(b))) {
    const path = column.TABLE_SCHEMA.toUpperCase() === 'PUBLIC' ? [column.TABLE_NAME] : [column.TABLE_SCHEMA, column.TABLE_NAME];
    const name = path.map(written).join('.');
    if (!tables.has(name)) tables.set(name, { label: path.join('.'), columns: [] });
    tables.get(name).columns.push(column);
  }
  completions = Object.fromEntries([...tables].map(([name, table]) => [name, table.columns.map(column => written(column.COLUMN_NAME))]));
  const insert = name => {
    text.replaceSelection(name);
    text.focus();
  };
  const ontoggle = (name, table) => ({ target }) => target.children.length > 1 || target.append(
    ...table.columns.map(column => element('button.entry', { onclick: () => insert(written(column.COLUMN_NAME)) }, column.COLUMN_NAME, element('span.note', String(column.DATA_TYPE).toLowerCase()))),
    button('Query this table', () => replaceText(`SELECT * FROM ${name};`)));
  const opened = new Set([...schema.querySelectorAll('[open] > summary')].map(summary => summary.textContent));
  schema.replaceChildren(element('h2', 'Schema'), ...columns.error ? [failure(columns.error)] : [], ...[...tables].map(([name, table]) =>
    element('details' + (isSystem(table.columns[0]) ? '.system' : ''), { open: opened.has(table.label) && '', ontoggle: ontoggle(name, table) }, element('summary', table.label))));
}

/** The library offers columns only after the name of their table. This adds those of all tables that the text names. */
function complete() {
  const sql = text.getValue().toUpperCase();
  const named = Object.keys(completions).filter(name => sql.includes(name.toUpperCase())).flatMap(name => completions[name]);
  const defaultTable = ' ';
  const found = CodeMirror.hint.sql(text, { tables: { ...completions, [defaultTable]: [...new Set(named)] }, defaultTable });
  return { ...found, list: found.list.filter(each => (each.text ?? each).trim()).slice(0, 100) };
}

/** While the user types, only Tab accepts a suggestion, so that Enter still begins a line. */
function suggest(asked) {
  const customKeys = { Up: (cm, list) => list.moveFocus(-1), Down: (cm, list) => list.moveFocus(1), Tab: (cm, list) => list.pick(), Esc: (cm, list) => list.close() };
  text.showHint({ hint: complete, completeSingle: false, customKeys: asked ? null : customKeys });
}

function showToolbar() {
  show(toolbar, running ? button('Cancel', () => call('cancel').catch(() => {}), 'danger.solid') : button('Run', runText, 'solid'),
    element('span.note', running ? 'Running …' : 'Ctrl+Enter runs the selection or all. Tab accepts a suggestion.'),
    inTransaction && element('span.actions', badge('Open transaction', 'warn'), button('Commit', () => run('COMMIT')), button('Roll back', () => run('ROLLBACK'))));
}

async function run(sql) {
  if (running) return;
  running = true;
  showToolbar();
  const answer = await call('run', { sql, inTransaction }).catch(error => ({ results: [{ error: error.message, state: error.state }], inTransaction }));
  running = false;
  inTransaction = answer.inTransaction;
  showToolbar();
  const grids = answer.results.filter(result => result.rows).length;
  results.replaceChildren(...answer.results.map(result => resultCard(result, grids)));
  if (/\b(create|alter|drop)\b/i.test(sql)) showSchema();
}

function runText() {
  const sql = (text.getSelection() || text.getValue()).trim();
  if (!sql) return;
  text.closeHint();
  run(sql);
  remember(sql);
  showHistory();
}

function createText() {
  text = CodeMirror(input, {
    mode: 'text/x-sql',
    lineNumbers: true,
    lineWrapping: true,
    screenReaderLabel: 'SQL',
    placeholder: 'SELECT * FROM FLOTILLA.TABLES;',
    extraKeys: { 'Ctrl-Enter': runText, 'Cmd-Enter': runText, 'Ctrl-Space': () => suggest(true), Tab: false, 'Shift-Tab': false },
  });
  text.on('inputRead', (cm, change) => {
    const token = text.getTokenAt(text.getCursor());
    if (change.origin === '+input' && /\w\w$|^\.$/.test(token.string) && !/string|comment|number/.test(token.type) && !text.state.completionActive) suggest(false);
  });
  addEventListener('beforeunload', event => inTransaction && event.preventDefault());
}

export const editor = {
  title: 'SQL',
  root: element('div.workbench', element('div.stack', element('section.card', input, toolbar), results), element('aside.stack', element('section.card', schema), element('section.card', past))),
  open() {
    if (!text) createText();
    text.refresh();
    text.focus();
    showToolbar();
    showHistory();
    showSchema();
  },
};
