import { useEffect, useState } from '../../vendor/hooks.mjs';
import { html, Title, ClientLink, Key, Lease, Name, Who, Empty, Badge, Answer, usePoll } from '../ui.js';
import { ActionDialog } from '../dialog.js';
import { count, duration, keyText, moment, running, times, whoText } from '../format.js';
import { modeOf, obstacle, unlimited } from '../outcome.js';
import { renewedInTime, timed } from '../feed-rows.js';
import { back, feed, rows, currentPage, hasRole, href, tick, eventListeners, serverNow } from '../state.js';
import { useKeys } from '../keyboard.js';
import { PauseNote, StopButton, StopNote } from '../stop.js';
import { mayOperate } from '../team.js';
import { KeyUse } from '../contention/key-use.js';
import { Timeline } from '../timeline.js';

/** The shortest time between two renderings because of events, in ms. */
const redrawTime = 200;
/** How many holders a response has at most. */
const holderRows = 100;

export function KeyPage() {
  const key = currentPage().query.get('key') ?? '';
  const [happened, setHappened] = useState(0);
  const [dialog, setDialog] = useState(/** @type {any} */ (null));
  const [skip, setSkip] = useState(0);
  const answer = usePoll(
    `/key?key=${encodeURIComponent(key)}${skip ? `&skip_holders=${skip}` : ''}`,
    2000,
    `${happened} ${rowOf(key)}`,
  );
  useEffect(() => {
    if (answer.data?.holders?.length === 0) setSkip(0);
  }, [answer.data]);
  const last = answer.data?.grants[0];
  useEffect(() => {
    feed.subscribe({
      query: {
        q: key,
        match: 'prefix',
        held: false,
        contended: false,
        expiring_ms: 0,
        sort: 'key',
        order: 'asc',
        offset: 0,
        limit: 1,
      },
      events: true,
      event_key: key,
    });
    let timer = 0; // a busy key has hundreds of events per second
    const on = () => {
      timer ||= setTimeout(() => {
        timer = 0;
        setHappened((n) => n + 1);
      }, redrawTime);
    };
    eventListeners.add(on);
    return () => {
      eventListeners.delete(on);
      clearTimeout(timer);
    };
  }, [key]);
  useKeys({
    Escape: () => {
      if (!dialog) back('/keys');
    },
  });
  const row = answer.data?.row;
  const hasOneHolder = row?.held && !row.holders;
  const canRelease = mayOperate(key) && hasOneHolder;
  const canEndCooldown = mayOperate(key) && Boolean(row?.cooldown_ms);
  const askToRelease = () => setDialog(release(key, answer.data));
  const askToEndCooldown = () => setDialog(endCooldown(key, answer.data));
  return html`<${Title} title=${keyText(key)} head=${html`<span class="name"><${Key} of=${key} whole link=${false}/></span>`} question="Who holds it, who waits, and what happened">
      ${answer.data?.job && html`<a class="button" href=${href('/job', { key })}>Show job</a>`}
      <${StopButton} of=${hasOneHolder ? stopTarget(answer.data, row) : undefined} onDone=${answer.reload}/>
      ${canRelease && html`<button type="button" class="danger" onClick=${askToRelease}>Force release…</button>`}
      ${canEndCooldown && html`<button type="button" class="danger" onClick=${askToEndCooldown}>End cooldown…</button>`}
    </${Title}>
    <div class="grid aside">
      <div class="stack span-4"><${Answer} of=${answer}>${(/** @type {any} */ d) => html`
        <${PauseNote} of=${d.pause}/>
        ${
          d.row.holders
            ? html`<${Holders} of=${d} at=${answer.at} skip=${skip} onSkip=${setSkip} onStopped=${answer.reload} onRelease=${(/** @type {any} */ h) => setDialog(releaseOne(key, h))}/>`
            : html`<section class="card"><header><h2>${d.row.cooldown_ms ? 'Cooling down' : 'Holder'}</h2></header><${d.row.cooldown_ms ? Cooldown : Holder} of=${d} at=${answer.at}/></section>`
        }
        <section class="card flush"><header><h2>Queue</h2><span class="muted">${d.queue_total ? `${count(d.queue_total)} waiting, first come, first served` : ''}</span></header>
          <${Queue} of=${d} onDrop=${(/** @type {any} */ w) => setDialog(drop(key, w))}/></section>
        <${KeyUse} of=${key}/>`}</${Answer}></div>
      <div class="stack span-8"><${Timeline} of=${{ key }} idle=${last && !answer.data.row.held ? last.ago_ms + last.held_for_ms : 0} held=${answer.data ? holding(answer.data, answer.at) : []}/></div>
      ${answer.data && html`<section class="card"><details><summary>Raw JSON</summary><pre class="raw">${JSON.stringify(answer.data, null, 2)}</pre></details></section>`}
    </div>
    ${dialog && html`<${ActionDialog} ...${dialog} onClose=${() => setDialog(null)} onDone=${answer.reload}/>`}`;
}

/**
 * Returns the current grants as entries of the timeline.
 * @param {any} d @param {number} at when the response arrived, by performance.now()
 * @returns {import('../past.js').Entry[]}
 */
function holding({ row, holders = row.held ? [row] : [] }, at) {
  // an older leader sends no list
  const now = Date.now() - (performance.now() - at);
  return holders.map((/** @type {any} */ h) => ({
    ...h,
    id: h.token,
    kind: 'held',
    waited: 0,
    at: now - h.held_for_ms,
    until: null,
    holder: null,
    text: '',
  }));
}

/** Returns the key's row in the feed. The page polls again when it changes. @param {string} key */
function rowOf(key) {
  rows.value;
  const r = feed.table.rows.get(key);
  return r ? `${r.token} ${r.waiters} ${r.in_progress} ${r.holders}` : '';
}

/** @param {Api.Key} d @param {Api.Row} grant @returns {import('../stop.js').Target} */
function stopTarget({ row, job, pause }, grant) {
  return {
    key: row.key,
    token: grant.token,
    client: grant.client || grant.address,
    stoppable: grant.stoppable,
    job,
    pause,
  };
}

/** @param {string} key @param {any} d */
function release(key, d) {
  return {
    title: 'Force release',
    path: '/actions/force-release',
    body: { key, token: d.row.token },
    typed: keyText(key),
    typedName: 'key',
    button: 'Release lock',
    done: d.queue_total ? 'Lock released. The next waiter gets it.' : 'Lock released.',
    says: html`<p><${Key} of=${key} whole link=${false}/></p>
      <p><b>${whoText(d.holder)}</b> holds this lock with fencing token <code>${d.row.token}</code>. ${
        d.row.renewals ? 'The holder learns about the release at its next renewal' : 'The holder is not notified'
      }, so it may still be working: only a fencing check at the resource stops it. ${' '}
      ${d.queue_total ? 'The next waiter gets the lock immediately.' : ''}</p>
      ${d.row.stoppable && !d.row.stop && html`<p><b>Try Stop first:</b> this holder can be asked to end its work, and then no two copies overlap.</p>`}
      <p class="muted">If the token has changed in the meantime, nothing is released.</p>`,
  };
}

/** @param {string} key @param {import('../feed-rows.js').Row} grant one that is not exclusive */
function releaseOne(key, grant) {
  return {
    title: 'Force release',
    path: '/actions/force-release',
    body: { key, token: grant.token },
    typed: keyText(key),
    typedName: 'key',
    button: 'Release lock',
    done: 'Lock released.',
    says: html`<p><${Key} of=${key} whole link=${false}/></p>
      <p>This ends the grant of <b>${whoText(grant)}</b> with token <code>${grant.token}</code>. Other holders keep theirs.</p>
      <p><b>Stop this holder first.</b> It may still be working, and fencing doesn’t cover semaphores and shared locks.</p>`,
  };
}

/** @param {string} key @param {any} d */
function endCooldown(key, d) {
  return {
    title: 'End cooldown',
    path: '/actions/end-cooldown',
    body: { key, token: d.row.cooldown_token },
    button: 'End cooldown',
    done: 'Cooldown ended.',
    says: html`<p><${Key} of=${key} whole link=${false}/></p>
      <p>The key becomes available ${duration(d.row.cooldown_ms)} early, so <b>a job that has just run can run again</b>. ${d.queue_total ? 'The next waiter gets the lock immediately.' : ''}</p>`,
  };
}

/** @param {string} key @param {any} w */
function drop(key, w) {
  return {
    title: 'Drop waiter',
    path: '/actions/drop-waiter',
    body: { key, waiter: w.id },
    button: 'Drop waiter',
    done: 'Waiter dropped.',
    says: html`<p><b>${whoText(w)}</b>, number ${w.position} in the queue, gets the result <i>busy</i>: it does not get the lock. It can try again.</p>`,
  };
}

/**
 * Returns the key's row from the feed, which is more recent, or else the one from the response.
 * @param {any} row from the response @param {number} at when the response arrived
 */
function latest(row, at) {
  rows.value;
  const fromFeed = feed.table.rows.get(row.key);
  return fromFeed && fromFeed.token === row.token ? fromFeed : timed(row, at - feed.offset);
}

/** @param {{of: any, at: number}} props */
function Holder({ of: d, at }) {
  tick.value;
  if (!d.row.held)
    return html`<${Empty} title=${d.row.in_progress ? 'Granting' : d.pause ? 'Paused' : 'Free'}><p>${d.row.in_progress ? 'The next waiter is about to get this lock.' : 'This key is not held.'}</p></${Empty}>`;
  const row = latest(d.row, at);
  const held = serverNow() - row.granted,
    left = Math.max(0, row.deadline - serverNow());
  return html`<div class="lease">
    <div><div class="held">${running(held)}</div><span class="muted">held since ${moment(new Date(Date.now() - held), new Date())}</span></div>
    <${StopNote} of=${d.row.stop} pending/>
    <${LeaseBar} of=${row} left=${left}/>
    <dl class="facts"><dt>Client</dt><dd>${d.holder.client ? html`<${ClientLink} of=${d.holder}><${Name} of=${d.holder.client} whole/></${ClientLink}>` : html`<span class="muted">unnamed</span>`}</dd>
      ${d.row.note && html`<dt>Note</dt><dd><${Name} of=${d.row.note} whole/></dd>`}
      <dt>Address</dt><dd class="mono">${d.holder.address || '–'}</dd>
      ${d.holder.subject && html`<dt>Certificate</dt><dd>${d.holder.subject}</dd>`}
      <dt>Connection</dt><dd>${d.holder.connection ? 'open' : html`<span class="muted">none to this node; the lock stays held while its lease is renewed</span>`}</dd>
      <dt>Renewed</dt><dd>${times(row.renewals)}</dd>
      <dt>Fencing token</dt><dd class="mono">${d.row.token}</dd></dl></div>`;
}

/** The grants of a semaphore or a shared lock. @param {{of: any, at: number, skip: number, onSkip: (n: number) => void, onStopped: () => void, onRelease: (grant: any) => void}} props */
function Holders({ of, at, skip, onSkip, onStopped, onRelease }) {
  const { row, holders } = of;
  return html`<section class="card flush"><header><h2>Holders</h2><span class="muted">${count(row.holders)}, oldest first</span></header>
    <p class="limit">${row.slots === unlimited ? 'Shared, without a limit' : html`<span><b>Limit ${count(row.slots)}</b>, set by </span><${Who} of=${row} brief/>`}</p>
    <ol class="queue">${holders.map(
      (
        /** @type {any} */ h,
        /** @type {number} */ i,
      ) => html`<li key=${h.token} data-holder=${h.token} title=${`Token ${h.token}`}>
      <span class="place">${skip + i + 1}</span><${Who} of=${h} brief/>
      <span class="for"><span class="muted">held</span> ${duration(h.held_for_ms)}<span class="muted">, lease</span> <${Lease} of=${timed(h, at - feed.offset)}/>
        <div class="muted detail">${modeOf(h.slots)}${h.note && html`, note <${Name} of=${h.note} whole/>`}</div><${StopNote} of=${h.stop}/></span>
      ${
        mayOperate(row.key) &&
        html`<div class="acts"><${StopButton} small of=${stopTarget(of, h)} onDone=${onStopped}/>
        <button type="button" class="small" onClick=${() => onRelease(h)}>Release…</button></div>`
      }</li>`,
    )}</ol>
    ${
      row.holders > holderRows &&
      html`<footer><button type="button" class="small" disabled=${skip === 0} onClick=${() => onSkip(skip - holderRows)}>Previous</button>${' '}
      <button type="button" class="small" disabled=${skip + holderRows >= row.holders} onClick=${() => onSkip(skip + holderRows)}>Next</button></footer>`
    }</section>`;
}

/** @param {{of: any, at: number}} props */
function Cooldown({ of: d, at }) {
  tick.value;
  const left = timed(d.row, at - feed.offset).deadline - serverNow();
  const last = d.grants.find((/** @type {any} */ g) => g.token === d.row.cooldown_token);
  return html`<div class="lease" data-cooldown>
    <div><div class="held" role="timer" aria-live="off">${running(left)}</div><span class="muted">left, until ${moment(new Date(Date.now() + left), new Date())}</span></div>
    <p>Nobody holds this key, and nobody can acquire it until then. ${last && (last.end === 'expired' ? 'The last lease ended before the minimum time that its holder asked for.' : 'Its last holder asked for that.')}</p>
    <dl class="facts">${last && html`<dt>Last holder</dt><dd><${Who} of=${last} brief/></dd>`}<dt>Last token</dt><dd class="mono">${d.row.cooldown_token}</dd></dl></div>`;
}

/** The remaining time of the lease as a bar. @param {{of: import('../feed-rows.js').Timed, left: number}} props */
function LeaseBar({ of: row, left }) {
  const part = Math.min(1, left / row.lease_ms);
  const late = row.renewals > 0 && !renewedInTime(row, left);
  const colour = part < 0.1 ? 'bad' : late || part < 0.25 ? 'warn' : '';
  return html`<div><div class="bar ${colour}" role="meter" aria-label="Remaining lease" aria-valuenow=${Math.round(left / 1000)} aria-valuemin="0" aria-valuemax=${row.lease_ms / 1000}><i style=${{ width: `${part * 100}%` }}></i></div>
    <span data-left>${left > 0 ? html`Expires in <b>${running(left)}</b>` : html`<${Badge} kind="warn">expiring</${Badge}>`}</span>
    <span class="muted">${late ? ', renewal is overdue' : row.renewals > 0 ? ' unless renewed' : ''} (lease ${duration(row.lease_ms)})</span></div>`;
}

/** @param {{of: any, onDrop: (w: any) => void}} props */
function Queue({ of: d, onDrop }) {
  if (d.queue.length === 0)
    return html`<${Empty} title="No waiters"><p>No client is waiting for this key.</p></${Empty}>`;
  return html`<ol class="queue">${d.queue.map(
    (/** @type {any} */ w) => html`<li key=${w.id} data-waiter=${w.id}>
      <span class="place" aria-label=${`Position ${w.position}`}>${w.position}</span><${Who} of=${w} brief/>
      <span class="for">${w.in_progress ? html`<${Badge} kind="ok">being granted</${Badge}>` : html`<span class="muted">waiting</span> ${duration(w.waited_ms)}<span class="muted">, ${w.unlimited ? 'no limit' : `${duration(w.remaining_ms)} left`}</span>`}
        ${(w.slots || d.row.holders) && html`<div class="muted detail">${[modeOf(w.slots), !w.in_progress && obstacle(w, d.row)].filter(Boolean).join(': ')}</div>`}</span>
      ${hasRole('admin') && !w.in_progress && html`<button type="button" class="small" onClick=${() => onDrop(w)}>Drop…</button>`}</li>`,
  )}
    ${d.queue_total > d.queue.length && html`<li class="muted">and ${count(d.queue_total - d.queue.length)} more</li>`}</ol>`;
}
