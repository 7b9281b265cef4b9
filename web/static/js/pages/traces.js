import { useEffect } from '../../vendor/hooks.mjs';
import { html, Title, Answer, Badge, Key, Empty, usePoll } from '../ui.js';
import { duration, fine } from '../format.js';
import { Time } from '../parts/time.js';
import { back, feed, currentPage, replaceParams, href } from '../state.js';
import { useKeys } from '../keyboard.js';
import { Why, whyLink } from '../timeline.js';

const outcomes = [
  'granted',
  'timeout',
  'cancelled',
  'busy',
  'unknown',
  'disconnected',
  'redirected',
  'exhausted',
  'interrupted',
  'reclaimed',
  'skipped',
  'rejected',
];
/** @type {Record<string, 'ok' | 'warn' | 'bad' | ''>} */
const kinds = {
  granted: 'ok',
  timeout: 'warn',
  busy: 'bad',
  rejected: 'bad',
  unknown: 'bad',
  exhausted: 'bad',
  redirected: 'warn',
  disconnected: '',
};
/** @type {Record<string, string>} */
const reasons = {
  ratio: 'sampled',
  caller: 'sampled by the caller',
  slow: 'slow',
  unknown: 'unknown outcome',
  link: 'linked from another trace',
};

/**
 * Returns the traces without releases and expiries that were recorded only because another trace links to them.
 * @param {any[]} list
 */
export function acquires(list) {
  return list.filter((t) => t.outcome || t.sampling_reason !== 'link');
}

export function Traces() {
  const id = currentPage().query.get('id') ?? '';
  useEffect(() => feed.subscribe({ query: null, events: false, event_key: '' }), []);
  return id ? html`<${OneTrace} id=${id}/>` : html`<${List}/>`;
}

function List() {
  const { query } = currentPage();
  const v = { key: query.get('key') ?? '', outcome: query.get('outcome') ?? '', slowest: query.get('slowest') ?? '' };
  const path = `/traces?${new URLSearchParams({ limit: '100', ...(v.key && { key: v.key }), ...(v.outcome && { outcome: v.outcome }), ...(v.slowest && v.outcome && { slowest: '1' }) })}`;
  const answer = usePoll(path, 3000);
  /** @param {Record<string, string>} change */
  const change = (change) => replaceParams('/traces', { ...v, ...change });
  /** @param {string} text */
  const search = (text) =>
    /^[0-9a-f]{32}$/i.test(text) ? location.assign(href('/traces', { id: text.toLowerCase() })) : change({ key: text });
  return html`<${Title} title="Traces" question="Where acquires spend their time"/>
    <div class="toolbar">
      <input type="search" aria-label="Filter by key, or open a trace" placeholder="Exact key, or trace ID" value=${v.key} maxlength="128" spellcheck=${false} onChange=${(/** @type {Event} */ e) => search(/** @type {HTMLInputElement} */ (e.target).value.trim())}/>
      <select aria-label="Outcome" value=${v.outcome} onChange=${(/** @type {Event} */ e) => change({ outcome: /** @type {HTMLSelectElement} */ (e.target).value })}><option value="">All outcomes</option>${outcomes.map((o) => html`<option value=${o}>${o}</option>`)}</select>
      <div class="segment" role="group" aria-label="Order"><button type="button" aria-pressed=${v.slowest ? 'false' : 'true'} onClick=${() => change({ slowest: '' })}>Recent</button>
        <button type="button" aria-pressed=${v.slowest ? 'true' : 'false'} onClick=${() => change({ slowest: '1', outcome: v.outcome || 'granted' })}>Slowest since start</button></div></div>
    <${Answer} of=${answer}>${(/** @type {any} */ d) =>
      !d.tracing
        ? html`<div class="card"><${Empty} title="Tracing is disabled"><p>OTEL_SDK_DISABLED is set.</p></${Empty}></div>`
        : d.traces.length === 0 && (v.key || v.outcome)
          ? html`<div class="card"><${Empty} title="No matching trace"><p>The leader keeps only its newest traces, in memory. Your trace collector has the older ones.</p></${Empty}></div>`
          : d.traces.length === 0
            ? html`<div class="card"><${Empty} title="No traces yet"><p>Acquires slower than trace.slow_threshold are traced, and a sample of the others. To record a slow one, run this command in two terminals:</p><code class="command">./ticketing run nightly-report -- sleep 3</code></${Empty}></div>`
            : html`<div class="card flush"><div class="scroll" tabindex="0"><table><thead><tr><th scope="col">Time</th><th scope="col">Key</th><th scope="col">Outcome</th><th scope="col" class="num">Duration</th><th scope="col" class="wider" title="Why the trace was recorded">Reason</th></tr></thead>
        <tbody>${acquires(d.traces).map(
          (
            /** @type {any} */ t,
          ) => html`<tr class="row" key=${t.id + t.span}><td class="mono"><a href=${href('/traces', { id: t.id, span: t.span ?? '' })}><${Time} at=${Date.now() - (performance.now() - answer.at) - t.ago_ms}/></a></td><td class="of-key"><${Key} of=${t.key}/></td>
          <td>${t.outcome === 'granted' ? t.outcome : t.outcome ? html`<${Badge} kind=${kinds[t.outcome] ?? ''}>${t.outcome}</${Badge}>` : html`<span class="muted">grant ended</span>`}</td><td class="num">${duration(t.duration_ms)}</td><td class="wider muted">${reasons[t.sampling_reason] ?? t.sampling_reason}</td></tr>`,
        )}</tbody></table></div></div>`}</${Answer}>`;
}

/** @param {{id: string}} props */
function OneTrace({ id }) {
  const span = currentPage().query.get('span'); // an older leader rejects this parameter
  const answer = usePoll(`/traces/${encodeURIComponent(id)}?${new URLSearchParams(span ? { span } : {})}`, 0);
  useKeys({ Escape: () => back('/traces') });
  return html`<${Title} title="Trace" question="Where this acquire spent its time"><a class="button" href=${href('/traces')}>All traces</a></${Title}>
    <${Answer} of=${answer}>${(/** @type {any} */ t) => html`<div class="grid">
      <section class="card"><header><h2><${Key} of=${t.key}/></h2>${t.outcome && html`<${Badge} kind=${kinds[t.outcome] ?? ''}>${t.outcome}</${Badge}>`}<span class="muted">${fine(t.duration_ms)}, ${duration(t.ago_ms)} ago</span></header>
        ${t.outcome && html`<${Why} of=${entryOf(t, Date.now() - (performance.now() - answer.at))}><a href=${whyLink(t.key, Date.now() - (performance.now() - answer.at) - t.ago_ms)}>Show it in the timeline</a></${Why}>`}
        <${Waterfall} of=${t}/></section>
      <section class="card"><details><summary>Raw JSON</summary><pre class="raw">${JSON.stringify(t, null, 2)}</pre></details></section></div>`}</${Answer}>`;
}

/** A trace as an entry of a timeline. @param {any} t @param {number} now @returns {import('../past.js').Entry} */
function entryOf(t, now) {
  const about = t.spans[0]?.attributes ?? {},
    last = about['ticketing.last_holder'],
    holder = about['ticketing.holder'] ?? last;
  return {
    id: t.id,
    kind: t.outcome,
    key: t.key,
    client: about['ticketing.client'] ?? '',
    address: about['client.address'] ? `${about['client.address']}:${about['client.port']}` : '',
    token: about['ticketing.token'] ?? '',
    waited: t.spans.find((/** @type {any} */ s) => s.name === 'queue')?.duration_ms ?? 0,
    at: now - t.ago_ms,
    until: null,
    renewals: 0,
    holder: holder ? { client: holder, address: '', token: '', cooling: !!last } : null,
    text: about['ticketing.rejection_reason'] ?? '',
    slots: Number(about['ticketing.slots']) || undefined,
  };
}

/** @type {Record<string, string>} */
const means = {
  acquire: 'the whole acquire',
  queue: 'waiting in the queue',
  commit: 'storing the grant',
  deliver: 'sending the response',
  release: 'the holder released the lock',
  expire: 'the lease expired',
};

/** @param {{of: any}} props */
function Waterfall({ of: t }) {
  const all = Math.max(t.duration_ms, 0.001);
  return html`<div class="waterfall">${t.spans.map(
    (/** @type {any} */ s) => html`
    <div class="span ${s.name} ${s.error ? 'failed' : ''}"><span title=${means[s.name]}>${s !== t.spans[0] ? html`<span aria-hidden="true">└ </span>` : ''}<b>${s.name}</b></span>
      <div class="lane" role="img" aria-label=${`${s.name}: starts after ${fine(s.start_ms)}, takes ${fine(s.duration_ms)}`}><i style=${{ left: `${(100 * s.start_ms) / all}%`, width: `${Math.min(100, (100 * s.duration_ms) / all)}%` }}></i></div><span class="took">${fine(s.duration_ms)}</span></div>
    <div class="attributes"><span>${means[s.name]}</span>${Object.entries(s.attributes).map(([name, value]) => html`<span><span class="mono">${name}</span> ${value}</span>`)}
      ${s.links.map((/** @type {any} */ l) => html`<a href=${href('/traces', { id: l.trace, span: l.span })}>${s.name === 'queue' ? 'unblocked by' : s.name === 'acquire' ? 'holder' : 'acquire'}: ${l.trace.slice(0, 8)}</a>`)}${s.error && html`<b>${s.error}</b>`}</div>`,
  )}</div>`;
}
