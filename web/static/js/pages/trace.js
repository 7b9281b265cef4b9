// One trace: where an acquire spent its time.
import { html, Title, Key, RawJson, Result } from '../ui.js';
import { fine } from '../format.js';
import { answered, arrival, useApi, useNoFeed } from '../parts/data.js';
import { Time } from '../parts/time.js';
import { back, currentPage, href } from '../state.js';
import { useKeys } from '../keyboard.js';
import { entryOf, pastEvent } from '../history/entry.js';
import { Story } from '../history/list.js';
import { whyLink } from '../timeline.js';

export function TracePage() {
  const { query } = currentPage();
  const answer = useApi('/traces/{id}', { id: query.get('id') ?? '', span: query.get('span') ?? '' }, 0);
  useNoFeed();
  useKeys({ Escape: () => back('/history') });
  const content = answered(answer, (t) => {
    const at = Math.round(arrival(answer.at) - t.ago_ms);
    return html`<div class="grid">
      <section class="card">
        <header>
          <h2><${Key} of=${t.key} /></h2>
          ${t.outcome && html`<${Result} of=${{ kind: t.outcome }} />`}
          <span class="muted">${fine(t.duration_ms)}, until <${Time} at=${at} /></span>
        </header>
        ${t.outcome && html`<${Why} of=${eventOf(t, at)} />`}
        <div class="waterfall">${t.spans.map((s) => spanRow(s, t))}</div>
      </section>
      <${RawJson} of=${t} />
    </div>`;
  });
  return html`<${Title} title="Trace" question="Where this acquire spent its time">
      <a class="button" href=${href('/history', { kind: 'trace' })}>All traces</a>
    </${Title}>
    ${content}`;
}

/** Returns the acquire of a trace as an event. @param {Api.Trace} t @param {number} at when it ended */
function eventOf(t, at) {
  const about = t.spans[0]?.attributes ?? {};
  const queued = t.spans.find((s) => s.name === 'queue')?.duration_ms ?? 0;
  return pastEvent({
    kind: t.outcome,
    key: t.key,
    at_ms: at,
    client: about['ticketing.client'] ?? '',
    address: about['client.address'] ? `${about['client.address']}:${about['client.port']}` : '',
    token: about['ticketing.token'] ?? '',
    waited_ms: Math.round(1000 * Number(about['ticketing.waited_s'] ?? 0) || queued),
    text: about['ticketing.rejection_reason'] ?? '',
    cause: causeOf(about),
    standby: about['ticketing.standby'] === 'true',
  });
}

/** @param {Record<string, string>} about the attributes of an acquire @returns {Api.WaitCause | undefined} */
function causeOf(about) {
  const kind = /** @type {Api.WaitCause['kind'] | undefined} */ (about['ticketing.wait_cause']);
  const explains = 1000 * Number(about['ticketing.wait_cause_s']);
  return kind && { kind, text: about['ticketing.wait_cause_text'], explains_ms: explains };
}

/** Only a grant has an ID that its trace knows. @param {{of: Api.PastEvent}} props */
function Why({ of: event }) {
  const { key, token, at_ms: at } = event;
  const link = token ? whyLink(key, token) : href('/key', { key, at: String(at) });
  return html`<div class="chosen-entry">
    <${Story} of=${entryOf(event)} /><p class="links"><a href=${link}>Show it in the timeline</a></p>
  </div>`;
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
      html`<a href=${href('/trace', { id, span })}>${linkNames[s.name] ?? 'acquire'}: ${id.slice(0, 8)}</a>`,
  );
  const attributes = Object.entries(s.attributes).filter(([name]) => name !== 'ticketing.outcome'); // the heading has it
  return html`<div class="span ${s.name} ${s.error ? 'failed' : ''}">
      <span title=${means[s.name]}>${isChild && html`<span aria-hidden="true">└ </span>`}<b>${s.name}</b></span>
      <div class="lane" role="img" aria-label=${label}><i style=${place}></i></div>
      <span class="took">${fine(s.duration_ms)}</span>
    </div>
    <div class="attributes">
      <span>${means[s.name]}</span>
      ${attributes.map(([name, value]) => html`<span><span class="mono">${name}</span> ${value}</span>`)}
      ${links}
      ${s.error && html`<b>${s.error}</b>`}
    </div>`;
}
