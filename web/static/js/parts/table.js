// A table, described by its columns.
import { h } from '../../vendor/preact.mjs';
import { html } from '../ui.js';

/**
 * @template Row
 * @typedef {object} Column
 * @property {string} name
 * @property {(row: Row) => Content} cell
 * @property {'num' | 'key' | 'name' | 'prose'} [kind] num is aligned to the right; key takes the remaining width
 *   and shortens its text; name has a limited width; prose wraps
 * @property {'tablet' | 'desktop'} [from] the smallest screen that shows the column
 * @property {string} [help] the tooltip of the heading
 */

/**
 * @template Row
 * @typedef {object} TableProps
 * @property {string} label the name for screen readers
 * @property {(Column<Row> | false)[]} columns false leaves a column out
 * @property {Row[]} rows
 * @property {(row: Row) => string} [rowKey] keeps the focus on a row that moves
 * @property {(row: Row) => boolean} [current] highlights a row
 * @property {Content} [empty] replaces a table without rows
 */

const kindClasses = { num: 'num', key: 'of-key', name: 'of-name', prose: 'prose' };
const screenClasses = { tablet: 'wide', desktop: 'wider' };

/**
 * Returns a table. It is a function, because the props of a component in a template have no checked types.
 * @template Row
 * @param {TableProps<Row>} props
 */
export function table({ label, columns, rows, rowKey, current, empty }) {
  if (rows.length === 0 && empty) return empty;

  const shown = columns.filter((column) => column !== false);
  const headings = shown.map((c) => h('th', { scope: 'col', class: classOf(c), title: c.help }, c.name));
  const body = rows.map((row) => {
    const cells = shown.map((c) => h('td', { class: classOf(c) }, c.cell(row)));
    return html`<tr class="row" key=${rowKey?.(row)} aria-current=${current?.(row) ? 'true' : undefined}>${cells}</tr>`;
  });
  return html`<div class="scroll" tabindex="0">
    <table aria-label=${label}>
      <thead><tr>${headings}</tr></thead>
      <tbody>${body}</tbody>
    </table>
  </div>`;
}

/** @template Row @param {Column<Row>} column */
function classOf({ kind, from }) {
  return [kind && kindClasses[kind], from && screenClasses[from]].filter(Boolean).join(' ');
}
