// What a search finds beside the active keys.
import { useEffect, useState } from '../vendor/hooks.mjs';
import { html, Key, Name, Result, Who } from './ui.js';
import { useAllNodes } from './connections.js';
import { count, duration, programOf } from './format.js';
import { href } from './state.js';
import { useApi } from './parts/data.js';
import { table } from './parts/table.js';

/** How long after the last keystroke the history is searched, in ms. */
const typingPause = 200;
const keyRows = 20;
const clientBadges = 5;

const noPastKey =
  'No key in the history matches. The history forgets old holds, so such a key may still have been used.';

/** @param {{q: string, match: string}} props */
export function Found({ q, match }) {
  const [asked, setAsked] = useState({ q, match });
  useEffect(() => {
    const timer = setTimeout(() => setAsked({ q, match }), typingPause);
    return () => clearTimeout(timer);
  }, [q, match]);
  const { data } = useApi('/search', { ...asked, limit: keyRows }, 10000);
  return html`${data?.traces?.map(foundTrace)}
    <${Clients} q=${q} past=${data?.programs ?? []} />
    ${data?.matched === 0 && !data.traces && html`<p class="muted">${noPastKey}</p>`}
    ${data && data.matched > 0 && html`<${PastKeys} of=${data} />`}`;
}

/** What is known of the trace whose ID was typed. @param {NonNullable<Api.Search['traces']>[number]} trace */
function foundTrace({ id, key, token = '', run, in_memory }) {
  return html`<p class="clients found-trace">
    <span class="muted">In this trace:</span><${Key} of=${key} whole />
    ${run && html`<a class="badge" href=${href('/run', { key, token })}>its run</a>`}
    ${in_memory && html`<a class="badge" href=${href('/trace', { id })}>its spans</a>`}
  </p>`;
}

/**
 * Programs whose names match, because many users look for a job instead of a key.
 * @param {{q: string, past: Api.Search['programs']}} props
 */
function Clients({ q, past }) {
  const { data } = useAllNodes('/connections', {}, 10000);
  const connected = data
    ? [...data.open, ...data.closed].flatMap((c) => [c.client, c.client_token]).filter((name) => name.includes(q))
    : [];
  const names = [...new Set([...connected.map(programOf), ...past.map((p) => p.name)])];
  if (names.length === 0) return null;
  const badges = names
    .slice(0, clientBadges)
    .map((name) => html`<a key=${name} class="badge" href=${href('/client', { name })}><${Name} of=${name} /></a> `);
  return html`<p class="clients">
    <span class="muted">Clients:</span> ${badges}
    ${names.length > clientBadges && html`<a href=${href('/clients', { q })}>more</a>`}
  </p>`;
}

/** @param {{of: Api.Search}} props */
function PastKeys({ of: { keys, matched } }) {
  const list = table({
    label: 'Past keys and jobs',
    rows: keys,
    rowKey: (k) => k.key,
    keyAttribute: 'data-past',
    columns: [
      {
        name: 'Key',
        kind: 'key',
        cell: ({ key, job, label }) => html`<div class="who">
          <${Key} of=${key} />${job && html`<a class="badge" href=${href('/job', { key })}>job</a>`}
          ${label && html`<${Name} of=${label} />`}
        </div>`,
      },
      { name: 'Last holder', kind: 'name', from: 'tablet', cell: (k) => html`<${Who} of=${k.last ?? {}} brief />` },
      { name: 'Last result', cell: ({ last }) => (last ? html`<${Result} of=${{ ...last, kind: last.end }} />` : '–') },
      { name: 'Last used', kind: 'num', cell: (k) => `${duration(k.ago_ms)} ago` },
    ],
  });
  return html`<section class="card flush found">
    <header>
      <h2>Past keys and jobs</h2>
      <span class="muted">${matched > keys.length && `${count(keys.length)} of `}${count(matched)}</span>
    </header>
    ${list}
  </section>`;
}
