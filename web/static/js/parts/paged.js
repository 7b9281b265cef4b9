// A list from the API that has older pages.
import { useState } from '../../vendor/hooks.mjs';
import { get, pathOf, Problem } from '../api.js';
import { notify } from '../state.js';
import { useApi } from './data.js';

/**
 * Polls the first page of a list. While older pages are shown, nothing is updated, because new entries would leave a gap.
 * @template {'/activity' | '/timeline'} Route
 * @param {Route} route
 * @param {import('../api.js').Query} query
 * @param {number} every milliseconds; 0 asks once
 */
export function usePaged(route, query, every) {
  const path = pathOf(route, query);
  const [kept, keep] = useState({ path, pages: /** @type {Api.Routes[Route][]} */ ([]) });
  const frozen = kept.path === path && kept.pages.length > 0;
  const polled = useApi(route, query, frozen ? 0 : every);
  const first = polled.data ? [polled.data] : [];
  const pages = frozen ? kept.pages : first;
  const next = pages.at(-1)?.next ?? '';

  const showOlder = async () => {
    try {
      const older = await get(route, { ...query, before: next });
      keep({ path, pages: [...pages, older] });
    } catch (err) {
      if (!(err instanceof Problem)) throw err;
      notify(err.message, true);
    }
  };
  return { polled, pages, next, frozen, showOlder, showNewest: () => keep({ path, pages: [] }) };
}
