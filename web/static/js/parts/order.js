// The order of a page's table, which its address has in the parameter sort.
import { changeParams, currentPage } from '../state.js';

/**
 * A click on a heading puts the largest values first, and a second click restores the original order.
 * @template Row
 * @param {Record<string, (row: Row) => number>} ranks by the parameter's value
 */
export function pageOrder(ranks) {
  const chosen = currentPage().query.get('sort') ?? '';
  const rank = Object.hasOwn(ranks, chosen) ? ranks[chosen] : () => 0;
  return {
    /** @type {<Sorted extends Row>(rows: Sorted[]) => Sorted[]} */
    sorted: (rows) => rows.toSorted((a, b) => rank(b) - rank(a)),
    /** @type {(id: string) => import('./table.js').Sort} */
    by: (id) => ({
      order: id === chosen ? 'descending' : undefined,
      onClick: () => changeParams({ sort: id === chosen ? '' : id }),
    }),
  };
}
