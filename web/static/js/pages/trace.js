// One trace: where a request spent its time, and what became of its lock.
import { html, Title, Key, RawJson, Who } from '../ui.js';
import { fine } from '../format.js';
import { answered, arrival, useApi, useNoFeed } from '../parts/data.js';
import { Facts } from '../parts/facts.js';
import { Time } from '../parts/time.js';
import { TraceResult } from '../parts/trace-result.js';
import { back, currentPage, evidenceLink, href, traceLink } from '../state.js';
import { useKeys } from '../keyboard.js';
import { GoneTrace } from '../gone-trace.js';
import { Story } from '../history/list.js';
import { grantResults, traceFacts } from '../trace-facts.js';
import { whyLink } from '../timeline.js';

export function TracePage() {
  const { query } = currentPage();
  const answer = useApi('/traces/{id}', { id: query.get('id') ?? '', span: query.get('span') ?? '' }, 0);
  useNoFeed();
  useKeys({ Escape: () => back('/traces') });
  const { data } = answer;
  const at = Math.round(arrival(answer.at) - (data?.ago_ms ?? 0));
  const content = answered(
    answer,
    (t) => html`<div class="grid">
      <section class="card span-8">
        <header>
          <h2>Where the time went</h2><a class="more" href=${timelineLink(t, at)}>Show it in the timeline</a>
        </header>
        ${t.words && html`<div class="chosen-entry"><${Story} of=${{ event: { words: t.words } }} /></div>`}
        <div class="waterfall">${t.spans.map((s) => spanRow(s, t, at))}</div>
        <${WholeLock} of=${t} />
      </section>
      <section class="card span-4 trace-facts"><header><h2>Details</h2></header><${Facts} of=${factsOf(t)} /></section>
      <${RawJson} of=${t} />
    </div>`,
  );
  const key = data ? html`<${Key} of=${data.key} whole />` : 'Trace';
  const head = html`<a class="crumb" href=${href('/traces')}>Traces</a> <span class="name">${key}</span>`;
  const summary =
    data &&
    html`<${TraceResult} outcome=${data.outcome} name=${data.spans[0]?.name} />${' '}
    at <${Time} at=${at} />`;
  return html`<${Title} title="Trace" head=${head} question=${summary} />
    ${answer.problem?.status === 404 ? html`<${GoneTrace} problem=${answer.problem} />` : content}`;
}

/** @param {Api.Trace} t @returns {import('../parts/facts.js').Fact[]} */
function factsOf(t) {
  const about = t.spans[0]?.attributes ?? {};
  const who = { client: about['ticketing.client'], address: about['client.address'] };
  return [
    ['Client', (who.client || who.address) && html`<${Who} of=${who} brief />`],
    ...traceFacts(about),
    ['Trace ID', html`<span class="mono trace-id">${t.id}</span>`],
  ];
}

/** Only a grant has an ID that its trace knows. @param {Api.Trace} t @param {number} at when it ended */
function timelineLink({ key, spans: [root], duration_ms: length }, at) {
  const token = root?.name === 'acquire' && root.attributes['ticketing.token'];
  return token ? whyLink(key, token) : evidenceLink('/key', { key }, at - length, at);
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

/** The grant's other spans have their own scale, as a hold can dwarf its acquire. @param {{of: Api.Trace}} props */
function WholeLock({ of: trace }) {
  const spans = trace.grant_spans ?? [];
  const others = spans.filter((s) => s.id !== trace.spans[0].id);
  if (others.length === 0) return null;
  const token = spans[0].attributes['ticketing.token'];
  const total = Math.max(...spans.map((s) => s.start_ms + s.duration_ms));
  /** @param {Api.Span} s */
  const name = (s) => html`<a href=${traceLink(s.trace ?? '', { span: s.id, key: trace.key, token })}>${s.name}</a>`;
  return html`<div class="waterfall whole-lock">
    <h3>Other spans of this lock</h3>
    ${others.map((s) => spanBar(s, total, name(s)))}
  </div>`;
}
