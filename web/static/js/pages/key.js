import { useEffect, useState } from '../../vendor/hooks.mjs';
import { html, Title, ClientLink, Key, Lease, Name, Who, Empty, Badge, RawJson, WaitCause } from '../ui.js';
import { useAction } from '../dialog.js';
import { count, duration, keyText, moment, running, times, whoText } from '../format.js';
import { modeOf, obstacle, unlimited } from '../outcome.js';
import { renewalNote, timed } from '../feed-rows.js';
import { back, feed, currentPage, hasRole, href, tick, serverNow } from '../state.js';
import { useKeys } from '../keyboard.js';
import { Menu, Warning } from '../parts/controls.js';
import { answered, arrival, useApi } from '../parts/data.js';
import { PauseNote } from '../pause.js';
import { StopButton, StopNote } from '../stop.js';
import { mayOperate } from '../team.js';
import { Chosen, closeEntry } from '../history/chosen.js';
import { pastEvent } from '../history/entry.js';
import { HoldsCard } from '../holds/card.js';
import { LanesCard } from '../lanes/card.js';
import { useRecording } from '../lanes/record.js';
import { rangeText } from '../parts/range.js';
import { Problems } from '../problems/list.js';
import { RelatedKeys } from '../related-keys.js';
import { ReleaseOne } from '../release.js';
import { TimelineList, useTimelineRange, useTimeline } from '../timeline.js';

/** How often the key's state is requested without an event, in ms. Joining the queue causes no event. */
const pollInterval = 1000;
/** How many holders a response has at most. */
const holderRows = 100;
/** How many waiters the queue lists at first. A busy key replaces all its rows with every answer, which is costly. */
const firstWaiters = 10;

export function KeyPage() {
  const key = currentPage().query.get('key') ?? '';
  const id = currentPage().query.get('id') ?? '';
  const goneTrace = currentPage().query.has('trace');
  const [skip, setSkip] = useState(0);
  const answer = useApi('/key', { key, skip_holders: skip || undefined }, pollInterval);
  const [actionDialog, openDialog] = useAction(answer.reload);
  const [releasing, release] = useState(/** @type {Api.Row | null} */ (null));
  const dialog = releasing
    ? html`<${ReleaseOne} of=${releasing} onClose=${() => release(null)} onDone=${answer.reload} />`
    : actionDialog;
  useEffect(() => {
    if (answer.data?.holders.length === 0) setSkip(0);
  }, [answer.data]);
  useKeys({
    Escape: () => {
      if (dialog) return;
      if (id) closeEntry(id);
      else back('/keys');
    },
  });
  const { data, at, reload } = answer;
  const content = answered(answer, (d) => {
    const holders = d.row.holders
      ? html`<${Holders} of=${d} at=${at} skip=${skip} onSkip=${setSkip} onStopped=${reload}
          onRelease=${release} />`
      : html`<section class="card">
          <header><h2>${d.row.cooldown_ms ? 'Cooling down' : 'Holder'}</h2></header>
          <${d.row.cooldown_ms ? Cooldown : Holder} of=${d} at=${at} />
        </section>`;
    const waiting = d.queue_total > 0 && `${count(d.queue_total)} waiting`;
    return html`<${PauseNote} of=${d.pause} />
      ${holders}
      <section class="card flush">
        <header><h2>Queue</h2><span class="muted">${waiting}</span></header>
        <${Queue} of=${d} onDrop=${(/** @type {Api.Waiter} */ waiter) => openDialog(drop(key, waiter))} />
      </section>`;
  });

  const idle = data ? idleTime(data) : 0;
  const range = useTimelineRange(idle);
  const timeline = useTimeline({ key }, range);
  const recording = useRecording(key, answer);
  const listed = html`<span class="muted">${rangeText(range, Date.now())}</span>`;
  const hasOneHolder = data?.row.held && !data.row.holders;
  const mayRelease = hasOneHolder && mayOperate(key);
  const mayEndCooldown = data && Boolean(data.row.cooldown_ms) && mayOperate(key);
  /** @param {string} text @param {import('../dialog.js').Action} action */
  const button = (text, action) =>
    html`<button type="button" class="danger" onClick=${() => openDialog(action)}>${text}</button>`;
  const head = html`<span class="name"><${Key} of=${key} whole link=${false} /></span>`;
  return html`<${Title} title=${keyText(key)} head=${head} question=${data && presentText(data)}>
      ${data?.job && html`<a class="button" href=${href('/job', { key })}>Show job</a>`}
      <${Menu}>
        <${StopButton} of=${hasOneHolder && !data.row.reserved ? stopTarget(data, data.row) : undefined} onDone=${reload} />
        ${mayRelease && html`<button type="button" class="danger" onClick=${() => release(data.row)}>Force release…</button>`}
        ${mayEndCooldown && button('End cooldown…', endCooldown(key, data))}
      <//>
    </${Title}>
    ${goneTrace && html`<${Warning} tone="info" says="The server no longer has this trace, but it has its lock." />`}
    ${id && html`<${Chosen} key=${id} id=${id} lockKey=${key} />`}
    <div class="leading"><${RelatedKeys} of=${key} /></div>
    <div class="key-page">
      <${LanesCard} recording=${recording} state=${data} timeline=${timeline} />
      <div class="stack present">${content}</div>
      <div class="stack past">
        <${Problems} lockKey=${key} />
        <${HoldsCard} of=${timeline.holds} by="program" ofKey />
        <${TimelineList} of=${timeline} held=${data ? holding(data, at) : []} tools=${listed} />
        ${data && html`<${RawJson} of=${data} />`}
      </div>
    </div>
    ${dialog}`;
}

/** @param {Api.Key} d */
function presentText({ row, pause, queue_total: queued }) {
  const queue = queued > 0 ? `, with ${count(queued)} in the queue` : '';
  if (row.holders) return `Held now by ${row.holders === 1 ? 'one client' : `${count(row.holders)} clients`}${queue}`;
  if (row.reserved) return `Reserved now${queue}`;
  if (row.held || row.in_progress) return `Held now${queue}`;
  if (pause) return 'Its job is paused';
  return row.cooldown_ms ? `Cooling down${queue}` : 'Not held now';
}

/** Returns the time since the last grant of a key that is not held, in ms. @param {Api.Key} d */
function idleTime({ row, grants: [last] }) {
  return last && !row.held ? last.ago_ms : 0;
}

/**
 * Returns the current grants as events of the timeline.
 * @param {Api.Key} d
 * @param {number} at when the response arrived, by performance.now()
 */
function holding(d, at) {
  const now = arrival(at);
  return d.holders.map(({ key, token, client, address, slots, note, held_for_ms: held }) =>
    pastEvent({ id: `granted-${token}`, kind: 'granted', at_ms: now - held, key, token, client, address, slots, note }),
  );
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

/** @param {string} key @param {Api.Key} d */
function endCooldown(key, d) {
  return {
    title: 'End cooldown',
    path: '/actions/end-cooldown',
    body: { key, token: d.row.cooldown_token },
    button: 'End cooldown',
    done: 'Cooldown ended.',
    says: html`<p><${Key} of=${key} whole link=${false}/></p>
      <p>
        The key becomes available ${duration(d.row.cooldown_ms ?? 0)} early, so <b>a job that has just run can run again</b>.
        ${d.queue_total > 0 && ' The next waiter gets the lock immediately.'}
      </p>`,
  };
}

/** @param {string} key @param {Api.Waiter} w */
function drop(key, w) {
  return {
    title: 'Drop waiter',
    path: '/actions/drop-waiter',
    body: { key, waiter: w.id },
    button: 'Drop waiter',
    done: 'Waiter dropped.',
    says: html`<p>
        <b>${whoText(w)}</b>, number ${w.position} in the queue, doesn’t get the lock, and its call ends with an error.
        If it is <code>ticketing run</code>, it doesn’t run its command.
      </p>
      <p class=${w.standby ? 'order' : ''}>
        ${w.standby ? 'This waiter is a standby. It' : 'A dropped standby'} stops standing by, so it won’t take over
        from the holder unless its program asks again or is restarted.
      </p>
      <p class="muted">A program can still ask again by itself, and then get the lock.</p>`,
  };
}

/** @param {{of: Api.Key, at: number}} props */
function Holder({ of: d, at }) {
  tick.value;
  if (d.row.in_progress && !d.row.held) {
    return html`<${Empty} title="Granting"><p>The next waiter is about to get this lock.</p></${Empty}>`;
  }
  if (!d.row.held)
    return html`<${Empty} title=${d.pause ? 'Paused' : 'Free'}><p>This key is not held right now.</p></${Empty}>`;

  const row = timed(d.row, at - feed.offset);
  const held = serverNow() - row.granted;
  const left = Math.max(0, row.deadline - serverNow());
  const client = d.holder.client
    ? html`<${ClientLink} of=${d.holder}><${Name} of=${d.holder.client} whole /></${ClientLink}>`
    : html`<span class="muted">unnamed</span>`;
  const connection = d.holder.connection
    ? 'open'
    : html`<span class="muted" title="It may use a proxy or another node, or may have disconnected">unknown</span>`;
  const renewing = html`<dt>Lease</dt><dd>${duration(row.lease_ms)}</dd>
    <dt>Connection</dt><dd>${connection}</dd>
    <dt>Renewed</dt><dd>${times(row.renewals)}<div class="late">${renewalNote(row, left)}</div></dd>`;
  return html`<div class="lease">
    <div>
      <div class="held">${running(held)}</div>
      <span class="muted">held since ${moment(new Date(Date.now() - held), new Date())}</span>
    </div>
    <${StopNote} of=${d.row.stop} pending />
    <${ReleaseNote} of=${d.row} />
    <${row.reserved ? Reservation : LeaseBar} of=${row} left=${left} isFinal=${d.row.releasing} />
    <dl class="facts">
      <dt>Client</dt><dd>${client}</dd>
      ${d.row.source && html`<dt>Acquired in</dt><dd class="mono"><${Name} of=${d.row.source} whole /></dd>`}
      ${d.row.note && html`<dt>Note</dt><dd><${Name} of=${d.row.note} whole /></dd>`}
      <dt>Address</dt><dd class="mono">${d.holder.address || '–'}</dd>
      ${d.holder.subject && html`<dt>Certificate</dt><dd>${d.holder.subject}</dd>`}
      ${!row.reserved && renewing}
      <dt>Fencing token</dt><dd class="mono">${d.row.token}</dd>
    </dl>
  </div>`;
}

/**
 * The grants of a semaphore or a shared lock.
 * @param {{of: Api.Key, at: number, skip: number, onSkip: (n: number) => void, onStopped: () => void,
 *   onRelease: (grant: Api.Row) => void}} props
 */
function Holders({ of, at, skip, onSkip, onStopped, onRelease }) {
  const { key, holders: total = 0, slots = 1 } = of.row;
  const limit =
    slots === unlimited
      ? 'Shared, without a limit'
      : html`<span><b>Limit ${count(slots)}</b>, set by </span><${Who} of=${of.row} brief />`;
  const items = of.holders.map((h, i) => {
    const lease = html`<${Lease} of=${timed(h, at - feed.offset)} />`;
    const actions = html`<${Menu} small>
      <${StopButton} of=${stopTarget(of, h)} onDone=${onStopped} />
      <button type="button" class="danger" onClick=${() => onRelease(h)}>Release…</button>
    <//>`;
    return html`<li key=${h.token} data-holder=${h.token} title="Token ${h.token}">
      <span class="place">${skip + i + 1}</span><${Who} of=${h} brief />
      <span class="for">
        <span class="muted">held</span> ${duration(h.held_for_ms)}<span class="muted">, lease</span> ${lease}
        <div class="muted detail">${modeOf(h.slots)}${h.note && html`, note <${Name} of=${h.note} whole />`}</div>
        ${h.source && html`<div class="muted detail">acquired in <${Name} of=${h.source} whole /></div>`}
        <${StopNote} of=${h.stop} />
        <${ReleaseNote} of=${h} />
      </span>
      ${mayOperate(key) && actions}
    </li>`;
  });
  const next = skip + holderRows;
  const pager = html`<footer>
    <button type="button" class="small" disabled=${skip === 0} onClick=${() => onSkip(skip - holderRows)}>Previous</button>${' '}
    <button type="button" class="small" disabled=${next >= total} onClick=${() => onSkip(next)}>Next</button>
  </footer>`;
  return html`<section class="card flush">
    <header><h2>Holders</h2><span class="muted">${count(total)}, oldest first</span></header>
    <p class="limit">${limit}</p>
    <ol class="queue">${items}</ol>
    ${total > holderRows && pager}
  </section>`;
}

/** @param {{of: Api.Key, at: number}} props */
function Cooldown({ of: d, at }) {
  tick.value;
  const left = timed(d.row, at - feed.offset).deadline - serverNow();
  const last = d.grants.find((g) => g.token === d.row.cooldown_token);
  const why =
    last?.end === 'expired'
      ? 'The last lease ended before the minimum time that its holder asked for.'
      : 'Its last holder requested this cooldown.';
  return html`<div class="lease" data-cooldown>
    <div>
      <div class="held" role="timer" aria-live="off">${running(left)}</div>
      <span class="muted">left, until ${moment(new Date(Date.now() + left), new Date())}</span>
    </div>
    <p>Nobody holds this key, and nobody can acquire it until then. ${last && why}</p>
    <dl class="facts">
      ${last && html`<dt>Last holder</dt><dd><${Who} of=${last} brief /></dd>`}
      <dt>Last fencing token</dt><dd class="mono">${d.row.cooldown_token}</dd>
    </dl>
  </div>`;
}

/** @param {{of: Api.Row}} props */
function ReleaseNote({ of: { releasing, release_abandoned_ms: abandoned } }) {
  if (!releasing && !abandoned) return null;
  const text = abandoned
    ? `A restart or failover abandoned its forced release (${moment(new Date(abandoned), new Date())}), so it can renew again.`
    : 'A forced release is waiting for this holder to stop, and its renewals are refused.';
  return html`<p class="order" data-release>${text}</p>`;
}

/** @param {{left: number}} props */
function Reservation({ left }) {
  const end = moment(new Date(Date.now() + left), new Date());
  return html`<p data-reservation>
    Reserved for another <b>${running(left)}</b>, until ${end}.${' '}
    <span class="muted">It needs no running process, and can be extended or released with its fencing token.</span>
  </p>`;
}

/** The rest of the lease. @param {{of: import('../feed-rows.js').Timed, left: number, isFinal?: boolean}} props */
function LeaseBar({ of: row, left, isFinal }) {
  const part = Math.min(1, left / row.lease_ms);
  const late = renewalNote(row, left) !== '';
  const expiry = left > 0 ? html`Expires in <b>${running(left)}</b>` : html`<${Badge} kind="warn">expiring</${Badge}>`;
  return html`<div>
    <div class="bar ${leaseTone(part, late)}" role="meter" aria-label="Remaining lease" aria-valuenow=${Math.round(left / 1000)}
      aria-valuemin="0" aria-valuemax=${row.lease_ms / 1000}><i style=${{ width: `${part * 100}%` }}></i></div>
    <span data-left>${expiry}</span>
    <span class="muted">${left > 0 && !isFinal && ' unless renewed'}</span>
  </div>`;
}

/** @param {number} part of the lease that is left @param {boolean} late whether half of it has passed */
function leaseTone(part, late) {
  if (part < 0.1) return 'bad';
  return late ? 'warn' : '';
}

/** @param {{of: Api.Key, onDrop: (w: Api.Waiter) => void}} props */
function Queue({ of: { row, queue, queue_total: total }, onDrop }) {
  const [showsAll, setShowsAll] = useState(false);
  if (queue.length === 0) return html`<${Empty} title="No waiters" />`;
  const listed = showsAll ? queue : queue.slice(0, firstWaiters);
  const items = listed.map((w, i) => {
    const previous = listed[i - 1];
    const hasNewCause = !previous || w.cause?.text !== previous.cause?.text || w.standby;
    const isShared = w.slots || row.holders;
    const mode = [modeOf(w.slots), !w.in_progress && obstacle(w, row)].filter(Boolean).join(': ');
    const dropButton = html`<button type="button" class="danger" onClick=${() => onDrop(w)}>Drop…</button>`;
    const mayDrop = hasRole('admin') && !w.in_progress;
    return html`<li key=${w.id} data-waiter=${w.id}>
      <span class="place" aria-label="Position ${w.position}">${w.position}</span><${Who} of=${w} brief />
      <span class="for">
        ${waiterState(w)}${hasNewCause && html`<${WaitCause} of=${w} />`}
        ${isShared && html`<div class="muted detail">${mode}</div>`}
      </span>
      ${mayDrop && html`<${Menu} small>${dropButton}<//>`}
    </li>`;
  });
  const expand = html`<button type="button" class="small" onClick=${() => setShowsAll(true)}>Show more</button>`;
  const rest = html`<footer>
    <span class="muted">and ${count(total - listed.length)} more</span> ${listed.length < queue.length && expand}
  </footer>`;
  return html`<ol class="queue">${items}</ol>${total > listed.length && rest}`;
}

/** @param {Api.Waiter} w */
function waiterState(w) {
  if (w.in_progress) return html`<${Badge} kind="ok">being granted</${Badge}>`;
  const limit = w.unlimited ? 'no limit' : `${duration(w.remaining_ms)} left`;
  return html`<span class="muted">waiting</span> ${duration(w.waited_ms)}<span class="muted">, ${limit}</span>`;
}
