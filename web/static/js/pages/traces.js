import { html, Title, Badge, Key, Empty, RawJson } from '../ui.js';
import { duration, fine } from '../format.js';
import { answered, arrival, useApi, useNoFeed } from '../parts/data.js';
import { table } from '../parts/table.js';
import { Time } from '../parts/time.js';
import { back, currentPage, replaceParams, href } from '../state.js';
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
 * @param {Api.TraceRow[]} list
 */
export function acquires(list) {
  return list.filter((t) => t.outcome || t.sampling_reason !== 'link');
}

export function Traces() {
  const id = currentPage().query.get('id') ?? '';
  useNoFeed();
  return id ? html`<${OneTrace} id=${id}/>` : html`<${List}/>`;
}

function List() {
  const { query } = currentPage();
  const v = { key: query.get('key') ?? '', outcome: query.get('outcome') ?? '', slowest: query.get('slowest') ?? '' };
  const slowest = v.slowest && v.outcome && '1';
  const answer = useApi('/traces', { limit: 100, key: v.key, outcome: v.outcome, slowest }, 3000);
  /** @param {Record<string, string>} change */
  const change = (change) => replaceParams('/traces', { ...v, ...change });
  /** @param {string} text */
  const search = (text) =>
    /^[0-9a-f]{32}$/i.test(text) ? location.assign(href('/traces', { id: text.toLowerCase() })) : change({ key: text });
  const content = answered(answer, ({ tracing, traces }) => {
    if (tracing && traces.length > 0)
      return html`<div class="card flush">${traceTable(traces, arrival(answer.at))}</div>`;
    return html`<div class="card"><${NoTraces} tracing=${tracing} filtered=${Boolean(v.key || v.outcome)} /></div>`;
  });
  return html`<${Title} title="Traces" question="Where acquires spend their time" />
    <div class="toolbar">
      <input type="search" aria-label="Filter by key, or open a trace" placeholder="Exact key, or trace ID" value=${v.key}
        maxlength="128" spellcheck=${false} onChange=${(/** @type {Typed} */ e) => search(e.currentTarget.value.trim())} />
      <select aria-label="Outcome" value=${v.outcome}
        onChange=${(/** @type {Typed} */ e) => change({ outcome: e.currentTarget.value })}>
        <option value="">All outcomes</option>
        ${outcomes.map((o) => html`<option value=${o}>${o}</option>`)}
      </select>
      <div class="segment" role="group" aria-label="Order">
        <button type="button" aria-pressed=${v.slowest ? 'false' : 'true'}
          onClick=${() => change({ slowest: '' })}>Recent</button>
        <button type="button" aria-pressed=${v.slowest ? 'true' : 'false'}
          onClick=${() => change({ slowest: '1', outcome: v.outcome || 'granted' })}>Slowest since start</button>
      </div>
    </div>
    ${content}`;
}

/** @param {{tracing: boolean, filtered: boolean}} props */
function NoTraces({ tracing, filtered }) {
  if (!tracing) return html`<${Empty} title="Tracing is disabled"><p>OTEL_SDK_DISABLED is set.</p></${Empty}>`;
  if (filtered) {
    return html`<${Empty} title="No matching trace">
      <p>The leader keeps only its newest traces, in memory. Your trace collector has the older ones.</p>
    </${Empty}>`;
  }
  return html`<${Empty} title="No traces yet">
    <p>
      Acquires slower than trace.slow_threshold are traced, and a sample of the others.
      To record a slow one, run this command in two terminals:
    </p>
    <code class="command">./ticketing run nightly-report -- sleep 3</code>
  </${Empty}>`;
}

/** @param {Api.TraceRow[]} traces @param {number} now when they arrived */
function traceTable(traces, now) {
  return table({
    label: 'Traces',
    rows: acquires(traces),
    rowKey: (t) => t.id + t.span,
    columns: [
      {
        name: 'Time',
        class: 'mono',
        cell: ({ id, span = '', ago_ms }) =>
          html`<a href=${href('/traces', { id, span })}><${Time} at=${now - ago_ms} /></a>`,
      },
      { name: 'Key', kind: 'key', cell: (t) => html`<${Key} of=${t.key} />` },
      { name: 'Outcome', cell: outcomeCell },
      { name: 'Duration', kind: 'num', cell: (t) => duration(t.duration_ms) },
      {
        name: 'Reason',
        from: 'desktop',
        help: 'Why the trace was recorded',
        class: 'muted',
        cell: (t) => reasons[t.sampling_reason] ?? t.sampling_reason,
      },
    ],
  });
}

/** @param {Api.TraceRow} trace */
function outcomeCell({ outcome }) {
  if (!outcome) return html`<span class="muted">grant ended</span>`;
  return outcome === 'granted' ? outcome : badge(outcome);
}

/** @param {string} outcome */
const badge = (outcome) => html`<${Badge} kind=${kinds[outcome] ?? ''}>${outcome}</${Badge}>`;

/** @param {{id: string}} props */
function OneTrace({ id }) {
  const span = currentPage().query.get('span') ?? ''; // an older leader rejects this parameter
  const answer = useApi('/traces/{id}', { id, span }, 0);
  useKeys({ Escape: () => back('/traces') });
  const content = answered(answer, (t) => {
    const entry = entryOf(t, arrival(answer.at));
    const why = html`<${Why} of=${entry}><a href=${whyLink(t.key, entry.at)}>Show it in the timeline</a></${Why}>`;
    return html`<div class="grid">
      <section class="card">
        <header>
          <h2><${Key} of=${t.key} /></h2>
          ${t.outcome && badge(t.outcome)}
          <span class="muted">${fine(t.duration_ms)}, ${duration(t.ago_ms)} ago</span>
        </header>
        ${t.outcome && why}
        <div class="waterfall">${t.spans.map((s) => spanRow(s, t))}</div>
      </section>
      <${RawJson} of=${t} />
    </div>`;
  });
  return html`<${Title} title="Trace" question="Where this acquire spent its time">
      <a class="button" href=${href('/traces')}>All traces</a>
    </${Title}>
    ${content}`;
}

/** A trace as an entry of a timeline. @param {Api.Trace} t @param {number} now @returns {import('../past.js').Entry} */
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
    waited: t.spans.find((s) => s.name === 'queue')?.duration_ms ?? 0,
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

/** What the links of a span lead to, if not to an acquire. @type {Record<string, string>} */
const linkNames = { queue: 'unblocked by', acquire: 'holder' };

/** @param {Api.Span} s @param {Api.Trace} trace */
function spanRow(s, trace) {
  const all = Math.max(trace.duration_ms, 0.001);
  const place = { left: `${(100 * s.start_ms) / all}%`, width: `${Math.min(100, (100 * s.duration_ms) / all)}%` };
  const label = `${s.name}: starts after ${fine(s.start_ms)}, takes ${fine(s.duration_ms)}`;
  const isChild = s !== trace.spans[0];
  const links = s.links.map(
    ({ trace: id, span }) =>
      html`<a href=${href('/traces', { id, span })}>${linkNames[s.name] ?? 'acquire'}: ${id.slice(0, 8)}</a>`,
  );
  return html`<div class="span ${s.name} ${s.error ? 'failed' : ''}">
      <span title=${means[s.name]}>${isChild && html`<span aria-hidden="true">└ </span>`}<b>${s.name}</b></span>
      <div class="lane" role="img" aria-label=${label}><i style=${place}></i></div>
      <span class="took">${fine(s.duration_ms)}</span>
    </div>
    <div class="attributes">
      <span>${means[s.name]}</span>
      ${Object.entries(s.attributes).map(([name, value]) => html`<span><span class="mono">${name}</span> ${value}</span>`)}
      ${links}
      ${s.error && html`<b>${s.error}</b>`}
    </div>`;
}
