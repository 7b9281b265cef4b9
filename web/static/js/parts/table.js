// A table, described by its columns.
import { h } from '../../vendor/preact.mjs';
import { html } from '../ui.js';

/**
 * @template Row
 * @typedef {object} Column
 * @property {string} name
 * @property {(row: Row) => Content} cell
 * @property {'num' | 'key' | 'name' | 'prose' | 'actions'} [kind] num is aligned to the right; key takes the remaining
 *   width and shortens its text; name has a limited width; prose wraps; actions has buttons, and hides its heading
 * @property {'tablet' | 'desktop'} [from] the smallest screen that shows the column
 * @property {string} [help] the tooltip of the heading
 * @property {string | ((row: Row) => string)} [class] a further class of the cells
 * @property {(row: Row) => string | undefined} [title] the tooltip of a cell
 * @property {Sort} [sort] makes the heading a button
 */

/**
 * @typedef {object} Sort
 * @property {'ascending' | 'descending'} [order] missing unless the rows are sorted by this column
 * @property {() => void} onClick
 */

/**
 * The place of the rendered rows in a longer list. Empty space stands for the others.
 * @typedef {{first: number, total: number, rowHeight: number}} Excerpt
 */

/**
 * @template Row
 * @typedef {object} TableProps
 * @property {string} label the name for screen readers
 * @property {(Column<Row> | false)[]} columns false leaves a column out
 * @property {Row[]} rows
 * @property {(row: Row) => string} [rowKey] keeps the focus on a row that moves
 * @property {string} [keyAttribute] the attribute of a row that shows its rowKey
 * @property {(row: Row) => boolean} [current] highlights a row
 * @property {Content} [empty] replaces a table without rows
 * @property {{class?: string, ref?: import('preact').Ref<HTMLDivElement>} | false} [box] the element that scrolls the table;
 *   false leaves it out
 * @property {boolean} [headless] leaves the headings out
 * @property {Excerpt} [excerpt]
 */

const kindClasses = { num: 'num', key: 'of-key', name: 'of-name', prose: 'prose', actions: 'num actions' };
const screenClasses = { tablet: 'wide', desktop: 'wider' };

/**
 * Returns a table. It is a function, because the props of a component in a template have no checked types.
 * @template Row
 * @param {TableProps<Row>} props
 */
export function table({ label, columns, rows, rowKey, keyAttribute, current, empty, box = {}, headless, excerpt }) {
  if (rows.length === 0 && empty) return empty;

  const shown = columns.filter((column) => column !== false);
  const cells = shown.map(cellMaker);
  const body = rows.map((row, i) => {
    const key = rowKey?.(row);
    /** @type {Record<string, unknown>} */
    const attributes = { class: 'row', key, 'aria-current': current?.(row) ? 'true' : undefined };
    if (keyAttribute) attributes[keyAttribute] = key;
    if (excerpt) attributes['aria-rowindex'] = excerpt.first + i + 2; // the headings are row 1
    const content = cells.map((cell) => cell(row));
    return h('tr', attributes, content);
  });

  const above = excerpt && spacer(excerpt.first * excerpt.rowHeight, shown.length);
  const below = excerpt && spacer((excerpt.total - excerpt.first - rows.length) * excerpt.rowHeight, shown.length);
  const element = html`<table aria-label=${label} aria-rowcount=${excerpt && excerpt.total + 1}>
    ${!headless && html`<thead><tr>${shown.map(heading)}</tr></thead>`}
    <tbody>${above}${body}${below}</tbody>
  </table>`;
  if (!box) return element;
  return html`<div class=${classes('scroll', box.class)} ref=${box.ref} tabindex="0">${element}</div>`;
}

/**
 * @template Row
 * @param {Column<Row>} column
 */
function heading(column) {
  const { name, kind, help, sort } = column;
  if (!sort) {
    const text = kind === 'actions' ? html`<span class="sr-only">${name}</span>` : name;
    return html`<th scope="col" class=${classOf(column)} title=${help}>${text}</th>`;
  }

  const arrow = sort.order && html`<span aria-hidden="true">${sort.order === 'descending' ? '↓' : '↑'}</span>`;
  const text = kind === 'num' ? [arrow, name] : [name, arrow];
  return html`<th scope="col" class=${classOf(column)} aria-sort=${sort.order}>
    <button type="button" title=${help} onClick=${sort.onClick}>${text}</button>
  </th>`;
}

/**
 * Returns the function that renders a column's cells. It computes once what they share, because live rows change often.
 * @template Row
 * @param {Column<Row>} column
 * @returns {(row: Row) => Content}
 */
function cellMaker(column) {
  const { cell, title, class: own } = column;
  const varies = typeof own === 'function';
  const shared = classes(classOf(column), !varies && own);
  return (row) => h('td', { class: varies ? classes(shared, own(row)) : shared, title: title?.(row) }, cell(row));
}

/** @param {number} height px @param {number} columns */
function spacer(height, columns) {
  const style = { height: `${Math.max(0, height)}px` };
  return html`<tr class="spacer" aria-hidden="true"><td colspan=${columns} style=${style}></td></tr>`;
}

/** @template Row @param {Column<Row>} column */
function classOf({ kind, from }) {
  return classes(kind && kindClasses[kind], from && screenClasses[from]);
}

/** @param {(string | false | undefined)[]} names */
function classes(...names) {
  return names.filter(Boolean).join(' ');
}
