// Builds the page. Strings become text nodes, so data never become markup.
import { lacksRights } from './api.js';

const nodes = children => children.flat(Infinity).filter(child => child != null && child !== false);

/** `element('td.number', { title: 'x' }, 'text')`. The attributes are optional. */
export function element(selector, ...children) {
  const [tag, ...classes] = selector.split('.');
  const made = document.createElement(tag);
  const attributes = children[0]?.constructor === Object ? children.shift() : {};
  if (classes.some(Boolean)) made.className = classes.join(' ').trim();
  for (const [name, value] of Object.entries(attributes)) {
    if (name === 'style') made.style.cssText = value;
    else if (name.startsWith('on')) made[name] = value;
    else if (value != null && value !== false) made.setAttribute(name, value);
  }
  made.append(...nodes(children));
  return made;
}

/** Changes only what differs, so that a refresh keeps the focus, the selection and the scroll positions. */
export function show(parent, ...children) {
  const wanted = nodes(children).map(child => child instanceof Node ? child : new Text(child));
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
  wanted.forEach((fresh, i) => {
    const old = parent.childNodes[i];
    if (!old) parent.append(fresh);
    else if (old.nodeName !== fresh.nodeName) old.replaceWith(fresh);
    else if (old instanceof Text) old.data === fresh.data || (old.data = fresh.data);
    else update(old, fresh);
  });
}

function update(old, fresh) {
  for (const name of new Set([...old.getAttributeNames(), ...fresh.getAttributeNames()])) {
    if (old.getAttribute(name) === fresh.getAttribute(name)) continue;
    if (name === 'style') old.style.cssText = fresh.style.cssText;
    else if (fresh.hasAttribute(name)) old.setAttribute(name, fresh.getAttribute(name));
    else old.removeAttribute(name);
  }
  old.onclick = fresh.onclick;
  show(old, [...fresh.childNodes]);
}

export const button = (label, onclick, kind = '') => element('button.' + kind, { type: 'button', onclick }, label);
export const badge = (label, level = '') => element('span.badge.' + level, label);
export const note = (...text) => element('p.note', text);
export const code = text => element('code', text);
export const card = (title, ...content) => element('section.card', element('h2', title), content);
export const meter = share => element('span.meter', element('i', { style: `width:${Math.round(100 * Math.min(1, share || 0))}%` }));

export const failure = error => lacksRights(error)
  ? note('Only administrators may see this. Log in as a user with ADMIN.')
  : element('p.error', error.message);

/** A column is `[title, row => content, class, heading]`. On a narrow screen each row becomes a list, labelled by the titles. */
export function table(rows, whenEmpty, columns) {
  if (rows.error) return failure(rows.error);
  if (!rows.length) return note(whenEmpty);
  return element('div.scroll', element('table.list',
    element('thead', element('tr', columns.map(([title, , kind = '', heading = title]) => element('th.' + kind, heading)))),
    element('tbody', rows.map(row => element('tr',
      columns.map(([title, content, kind = '']) => element('td.' + kind, { 'data-title': title }, content(row))))))));
}

/** A dialog stays as it is while the rows behind it change. */
export function openDialog(kind, title, content, closeLabel, action) {
  const dialog = element('dialog.' + kind, { onclose: () => dialog.remove() }, element('h2', title), content,
    element('div.actions', button(closeLabel, () => dialog.close()), action));
  document.body.append(dialog);
  dialog.showModal();
  dialog.scrollTop = 0;
  return dialog;
}

/** Keeps a button from starting its work again before that has ended. */
export function whileDisabled(control, work) {
  control.disabled = true;
  return work().finally(() => control.disabled = false);
}

/** Asks in a dialog. A failure of `action` appears in it. */
export function confirmAction(question, details, label, action) {
  const outcome = element('div');
  const act = ({ target }) => whileDisabled(target, action).then(() => dialog.close(), error => show(outcome, failure(error)));
  const dialog = openDialog('', question, [details, outcome], 'Back', button(label, act, 'danger.solid'));
}

/** A double click or a key that is held is one request. Its work may end before the second click, or put another button there. */
export function ignoreRepetitions() {
  const ignore = event => {
    event.preventDefault();
    event.stopPropagation();
  };
  addEventListener('click', event => event.detail > 1 && event.target.closest('button') && ignore(event), true);
  addEventListener('keydown', event => event.repeat && event.key === 'Enter'
    && (event.ctrlKey || event.metaKey || event.target.matches('button, input')) && ignore(event), true);
}
