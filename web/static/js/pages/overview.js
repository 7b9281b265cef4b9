import { useState, useEffect, useMemo } from '../../vendor/hooks.mjs';
import { html, Title, Badge, Key, KeyState, Who, Answer, Empty, Loading, usePoll, TimeLeft } from '../ui.js';
import { Chart } from '../chart.js';
import { count, rate, duration } from '../format.js';
import { Outage } from '../health.js';
import { JobsCard } from '../jobs.js';
import { timed } from '../table.js';
import { feed, overview, outage } from '../state.js';
import { MemberTable, Upgrade } from './cluster.js';

/** The number of rows in the lists. With more, the charts below wouldn't be visible. */
const listRows = 8;

export function Overview() {
  const [span, setSpan] = useState('15m');
  const history = usePoll(`/history?span=${span}`, span === '15m' ? 2000 : 30000);
  useEffect(() => feed.subscribe({ query: null, events: false, event_key: '' }), []);
  const o = overview.value;
  // Only the leader knows the queues. All cards show the same response, so that they are consistent.
  const led = o && !outage.value;
  return html`<${Title} title="Overview" question="Jobs, load, contention and admission limits"/>
    <${Upgrade}/>
    ${!o ? html`<${Loading}/>` : !led ? html`<${Unled} of=${o.data}/>` : html`<div class="grid data">
      <${Figures} of=${o.data}/>
      <${JobsCard} counts=${o.data.jobs}/>
      <${Contended} of=${o.data} at=${o.at}/>
      <${Longest} waits=${o.data.longest_waits}/>
    </div>`}
    <${Charts} of=${history} span=${span} onSpan=${setSpan}/>
    ${led && html`<${Gates} gates=${o.data.limits}/>`}`;
}

/** Takes the place of the figures while no node serves. @param {{of: any}} props */
function Unled({ of }) {
  if (!of.node.clustered) return html`<${Outage}/>`;
  return html`<div class="grid"><${MemberTable} members=${of.members} by=${of.node.id}/></div>`;
}

/** @param {{of: any}} props */
function Figures({ of: s }) {
  const longest = s.longest_held[0], { p50, p99 } = s.wait_ms;
  const held = longest && html`<a href="#/keys?held=1&sort=held_for&order=desc">longest held for ${duration(longest.held_for_ms)}</a>`;
  const cooling = s.locks.cooling > 0 && html`<a href="#/keys?cooling=1">${count(s.locks.cooling)} cooling down</a>`;
  const figures = [
    { name: 'Locks held', value: count(s.locks.held), says: held && cooling ? html`${held}, ${cooling}` : held || cooling || 'no locks held', metric: 'ticketing_keys_held' },
    { name: 'Waiters', value: count(s.locks.waiters), says: s.locks.waiters ? `longest queue ${count(s.locks.longest_queue)}` : 'no waiters', metric: 'ticketing_waiters' },
    // The percentiles cover only granted acquires, not those that still wait.
    { name: 'Longest current wait', value: s.locks.waiters ? duration(s.locks.oldest_wait_ms) : '–', says: p99 === null ? 'no grants in the last minute' : `last grants: p50 ${duration(p50)}, p99 ${duration(p99)}`, metric: 'ticketing_acquire_wait_seconds' },
    { name: 'Grants per second', value: rate(s.rates.granted), says: `${rate(s.rates.timeout)} timed out, ${rate(s.rates.busy)} busy`, metric: 'ticketing_acquires_total' },
  ];
  return figures.map((f) => html`<div class="card span-3 figure" title=${`Metric: ${f.metric}`}><span>${f.name}</span><b>${f.value}</b><span>${f.says}</span></div>`);
}

/** @param {{of: any}} props */
export function Gauge({ of: g }) {
  const part = Math.min(1, g.in_use / g.limit);
  const near = !g.rejecting && g.in_use >= g.accept_below;
  return html`<div class="gauge ${g.rejecting ? 'bad' : near ? 'warn' : ''}" title=${`Metric: ticketing_admission_in_use{resource="${g.name}"}`}>
    <div class="says"><span style=${{ fontWeight: 600 }}>${names[g.name] ?? g.name}</span>
      <${Badge} kind=${g.rejecting ? 'bad' : near ? 'warn' : 'ok'}>${g.rejecting ? 'rejecting' : near ? 'near limit' : 'ok'}</${Badge}></div>
    <div class="says"><b>${count(g.in_use)}</b><span class="muted">of ${count(g.limit)}</span></div>
    <div class="track" role="meter" aria-label=${`${names[g.name]} in use`} aria-valuenow=${g.in_use} aria-valuemin="0" aria-valuemax=${g.limit}>
      <i style=${{ width: `${part * 100}%` }}></i>
      <span class="mark" style=${{ left: '75%' }}></span><span class="mark" style=${{ left: '90%' }}></span></div>
    <div class="marks" aria-hidden="true"><span style=${{ left: '75%' }}>75%</span><span style=${{ left: '90%' }}>90%</span></div>
    <span class="muted">${g.rejected ? `${count(g.rejected)} rejected since start` : 'none rejected since start'}</span>
  </div>`;
}

/** @type {Record<string, string>} */
export const names = { acquires: 'Acquires in flight', keys: 'Active keys', waiters: 'Waiters' };

/** @param {{gates: any[]}} props */
function Gates({ gates }) {
  return html`<section class="card data gates"><header><h2>Admission limits</h2><span class="muted">new acquires are rejected at 90%, and accepted again below 75%</span><a class="more" href="#/admission">Details</a></header>
    <div class="grid">${gates.map((g) => html`<div class="span-4"><${Gauge} of=${g}/></div>`)}</div></section>`;
}

/** @param {{of: any, at: number}} props */
function Contended({ of, at }) {
  const list = of.contended.slice(0, listRows).map((/** @type {any} */ r) => timed(r, at - feed.offset));
  return html`<section class="card flush span-6"><header><h2>Most contended keys</h2><a class="more" href="#/keys?contended=1&sort=waiters&order=desc">Show all</a></header>
    ${list.length === 0 ? html`<${NoWaiters} waiters=${of.locks.waiters}><p>No client is waiting for a lock.</p></${NoWaiters}>` : html`<div class="scroll" tabindex="0"><table>
      <thead><tr><th scope="col">Key</th><th scope="col" class="wider">Holder</th><th scope="col" class="num">Waiters</th><th scope="col" class="num">Expires in</th></tr></thead>
      <tbody>${list.map((/** @type {any} */ r) => html`<tr class="row" key=${r.key} data-key=${r.key}><td class="of-key"><${Key} of=${r.key}/><div class="narrow early"><${KeyState} of=${r}/></div></td><td class="wider of-name"><${KeyState} of=${r}/></td>
        <td class="num"><b>${count(r.waiters)}</b></td><td class="num"><${TimeLeft} of=${r}/></td></tr>`)}</tbody></table></div>`}</section>`;
}

/** @param {{waits: any[]}} props */
function Longest({ waits }) {
  return html`<section class="card flush span-6"><header><h2>Longest current waits</h2><span class="muted">of each key</span></header>
    ${waits.length === 0 ? html`<${NoWaiters} waiters=${overview.value?.data.locks?.waiters}><p>To see a queue, run this command in two terminals:</p><code class="command">./ticketing run nightly-report -- sleep 30</code></${NoWaiters}>` : html`<div class="scroll" tabindex="0"><table>
      <thead><tr><th scope="col">Key</th><th scope="col" class="wider">Client</th><th scope="col" class="num">Waiting for</th></tr></thead>
      <tbody>${waits.slice(0, listRows).map((w) => html`<tr class="row" key=${w.key}><td class="of-key"><${Key} of=${w.key}/><div class="narrow early"><${Who} of=${w} brief/></div></td><td class="wider of-name"><${Who} of=${w} brief/></td>
        <td class="num">${duration(w.waited_ms)}</td></tr>`)}</tbody></table></div>`}</section>`;
}

/** Shown if the list is empty. After a change of leadership, waiters are counted before they are listed. @param {{waiters: number, children?: any}} props */
function NoWaiters({ waiters, children }) {
  return waiters > 0 ? html`<${Loading}/>` : html`<${Empty} title="No waiters">${children}</${Empty}>`;
}

/** @param {{of: any, span: string, onSpan: (span: string) => void}} props */
function Charts({ of, span, onSpan }) {
  const newest = useMemo(() => Date.now() - (of.data?.age_ms ?? 0), [of.data]);
  return html`<div class="toolbar" style=${{ marginTop: '24px' }}><h2>History</h2>
      <div class="segment" role="group" aria-label="Time range">${[['15m', '15 minutes'], ['24h', '24 hours']].map(([id, text]) => html`<button type="button" aria-pressed=${span === id ? 'true' : 'false'} onClick=${() => onSpan(id)}>${text}</button>`)}</div>
      <span class="count">A gap means no data. For longer periods, use Grafana</span></div>
    <${Answer} of=${of}>${(/** @type {any} */ d) => {
      const common = { step: d.step_ms, newest, points: d.points, leaders: d.leaders };
      const s = d.series;
      return html`<div class="grid">
        <div class="span-6"><${Chart} key=${`rates ${span}`} label="Acquires" unit="per second" ...${common} series=${[
          { label: 'granted', values: s.granted, metric: 'ticketing_acquires_total' }, { label: 'timed out', values: s.timeout, metric: 'ticketing_acquires_total', colour: '--warn' },
          { label: 'busy', values: s.busy, metric: 'ticketing_acquires_total', colour: '--bad' }]}/></div>
        <div class="span-6"><${Chart} key=${`waits ${span}`} label="Wait time" unit="ms" ...${common} series=${[
          { label: 'p99', values: s.wait_p99_ms, metric: 'ticketing_acquire_wait_seconds' }, { label: 'p50', values: s.wait_p50_ms, metric: 'ticketing_acquire_wait_seconds' }]}/></div>
        <div class="span-6"><${Chart} key=${`ends ${span}`} label="Released and expired locks" unit="per second" ...${common} series=${[
          { label: 'released', values: s.released, metric: 'ticketing_releases_total' }, { label: 'expired', values: s.expired, metric: 'ticketing_expiries_total', colour: '--warn' }]}/></div>
        <div class="span-6"><${Chart} key=${`held ${span}`} label="Keys, waiters and connections" unit="" ...${common} series=${[
          { label: 'keys held', values: s.held, metric: 'ticketing_keys_held' }, { label: 'waiters', values: s.waiters, metric: 'ticketing_waiters' },
          { label: 'connections', values: s.connections, metric: 'ticketing_connections_open' }]}/></div>
      </div>`;
    }}</${Answer}>`;
}
