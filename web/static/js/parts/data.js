// Requests to the API, with the types of admin/api/openapi.yaml.
import { useEffect } from '../../vendor/hooks.mjs';
import { get } from '../api.js';
import { feed } from '../state.js';
import { html, Answer, usePoll } from '../ui.js';

/** @typedef {Record<string, string | number | undefined>} Query empty parameters are left out */

/**
 * The state of a polled request.
 * @template Data
 * @typedef {object} Polled
 * @property {Data | null} data null until the first response
 * @property {number} at when the response arrived, by performance.now()
 * @property {import('../api.js').Problem | null} problem
 * @property {() => void} reload
 */

/** @param {string} route @param {Query} query */
function pathOf(route, query) {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '');
  const text = new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString();
  return text ? `${route}?${text}` : route;
}

/**
 * Requests a route once. It throws a Problem.
 * @template {keyof Api.Routes} Route
 * @param {Route} route
 * @param {Query} query
 * @returns {Promise<Api.Routes[Route]>}
 */
export function fetchApi(route, query) {
  return get(pathOf(route, query));
}

/**
 * Polls a route while the page is visible.
 * @template {keyof Api.Routes} Route
 * @param {Route} route
 * @param {Query | null} query null sends no request
 * @param {number} every milliseconds; 0 stops after the first response
 * @returns {Polled<Api.Routes[Route]>}
 */
export function useApi(route, query, every) {
  return usePoll(query ? pathOf(route, query) : '', every);
}

/**
 * Shows a response, its error, or that it is loading.
 * @template Data
 * @param {Polled<Data>} polled
 * @param {(data: Data) => Content} show
 */
export function answered(polled, show) {
  return html`<${Answer} of=${polled}>${show}</${Answer}>`;
}

/** Ends the previous page's subscription to the feed. For pages without live rows or events. */
export function useNoFeed() {
  useEffect(() => feed.subscribe({ query: null, events: false, event_key: '' }), []);
}
