// One trace: where a request spent its time, and what became of its lock.
import { html, Title, Key, RawJson, Who } from '../ui.js';
import { fine, keyText } from '../format.js';
import { answered, arrival, useApi, useNoFeed } from '../parts/data.js';
import { Facts } from '../parts/facts.js';
import { Time } from '../parts/time.js';
import { TraceResult } from '../parts/trace-result.js';
import { back, currentPage, evidenceLink, href, traceLink } from '../state.js';
import { useKeys } from '../keyboard.js';
import { GoneTrace } from '../gone-trace.js';
import { entryOf, incidentOf, pastEvent } from '../history/entry.js';
import { Story } from '../history/list.js';
import { grantResults, traceFacts } from '../trace-facts.js';
import { whyLink } from '../timeline.js';

export function TracePage() {
  const { query } = currentPage();
  const answer = useApi('/traces/{id}', { id: query.get('id') ?? '', span: query.get('span') ?? '' }, 0);
  useNoFeed();
  useKeys({ Escape: () => back('/traces') });
  const content = answered(answer, (t) => {
    const at = Math.round(arrival(answer.at) - t.ago_ms);
    const toKey = evidenceLink('/key', { key: t.key }, at - t.duration_ms, at);
    return html`<div class="grid">
      <section class="card span-8">
        <header>
          <h2><a href=${toKey}><${Key} of=${t.key} link=${false} /></a></h2>
          <${TraceResult} outcome=${t.outcome} name=${t.spans[0]?.name} />
          <span class="muted">${fine(t.duration_ms)}, until <${Time} at=${at} /></span>
        </header>
        ${t.outcome && html`<${Why} of=${eventOf(t, at)} />`}
        <div class="waterfall">${t.spans.map((s) => spanRow(s, t, at))}</div>
        <${WholeLock} of=${t} />
      </section>
      <section class="card span-4 trace-facts"><header><h2>Details</h2></header><${Facts} of=${factsOf(t, at)} /></section>
      <${RawJson} of=${t} />
    </div>`;
  });
  const shortID = keyText(query.get('id') ?? '').slice(0, 8);
  const head = html`<a class="crumb" href=${href('/traces')}>Traces</a> <span class="key">${shortID}</span>`;
  return html`<${Title} title="Trace" head=${head} />
    ${answer.problem?.status === 404 ? html`<${GoneTrace} problem=${answer.problem} />` : content}`;
}

/** @param {Api.Trace} t @param {number} at when it ended @returns {import('../parts/facts.js').Fact[]} */
function factsOf(t, at) {
  const event = eventOf(t, at);
  return [
    ['Client', (event.client || event.address) && html`<${Who} of=${event} brief />`],
    ...traceFacts(t.spans[0]?.attributes ?? {}),
    ['Trace ID', html`<span class="mono">${t.id}</span>`],
  ];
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
    words: t.words,
  });
}

/** Only a grant has an ID that its trace knows. @param {{of: Api.PastEvent}} props */
function Why({ of: event }) {
  const { key, token } = event;
  const link = token ? whyLink(key, token) : evidenceLink('/key', { key }, ...incidentOf(event));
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
  run: 'the run of a job',
};

/** What the links of a span lead to, if not to an acquire. @type {Record<string, string>} */
const linkNames = { queue: 'Show what ended the wait', acquire: 'Show the holder’s trace' };

/** @param {Api.Span} s @param {Api.Trace} trace @param {number} at when it ended */
function spanRow(s, trace, at) {
  const isChild = s !== trace.spans[0];
  const about = trace.spans[0].attributes;
  const token = about[trace.outcome ? 'ticketing.holder_token' : 'ticketing.token']; // of the hold that the links lead to
  const links = s.links.map(({ trace: id, span, gone }) => {
    if (gone) return token && html`<a href=${whyLink(trace.key, token)}>Show the holder’s lock</a>`;
    const link = traceLink(id, { span, key: trace.key, token, at });
    return html`<a href=${link}>${linkNames[s.name] ?? 'Show the acquire'}</a>`;
  });
  return html`${spanBar(s, trace.duration_ms, html`${isChild && html`<span aria-hidden="true">└ </span>`}<b>${s.name}</b>`)}
    <div class="meaning">
      ${s.error ? html`<b>${s.error}</b>` : html`<span>${means[s.name] ?? grantResults[s.name]?.means}</span>`}
      ${links}
    </div>`;
}

/** @param {Api.Span} s @param {number} total the length of the lane in ms @param {Content} name */
function spanBar(s, total, name) {
  const all = Math.max(total, 0.001);
  const place = {
    left: `min(${(100 * s.start_ms) / all}%, 100% - 3px)`,
    width: `${Math.min(100, (100 * s.duration_ms) / all)}%`,
  };
  const label = `${s.name}: starts after ${fine(s.start_ms)}, takes ${fine(s.duration_ms)}`;
  return html`<div class="span ${s.error ? 'failed' : ''}" data-span=${s.name}>
    <span>${name}</span>
    <div class="lane" role="img" aria-label=${label}><i style=${place}></i></div>
    <span class="took">${fine(s.duration_ms)}</span>
  </div>`;
}

/** The grant's spans on a scale of their own, because a hold can dwarf its acquire. @param {{of: Api.Trace}} props */
function WholeLock({ of: trace }) {
  const spans = trace.grant_spans ?? [];
  if (spans.length < 2) return null;
  const token = spans[0].attributes['ticketing.token'];
  const total = Math.max(...spans.map((s) => s.start_ms + s.duration_ms));
  /** @param {Api.Span} s */
  const name = (s) =>
    s.id === trace.spans[0].id
      ? html`<b>${s.name}</b>`
      : html`<a href=${traceLink(s.trace ?? '', { span: s.id, key: trace.key, token })}>${s.name}</a>`;
  return html`<div class="waterfall whole-lock">
    <h3>All spans of this lock</h3>
    ${spans.map((s) => spanBar(s, total, name(s)))}
  </div>`;
}
