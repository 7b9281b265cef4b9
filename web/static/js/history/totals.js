// The counts of a key or a program, with the time that they cover.
import { html, Name } from '../ui.js';
import { count, duration } from '../format.js';
import { Time } from '../parts/time.js';

/** @param {{of: Api.Totals, now: number}} props now: when they were received */
export function Totals({ of: totals, now }) {
  const unreported = totals.grants - totals.succeeded - totals.failed - totals.expired;
  /** @type {[number, string, string][]} */
  const counts = [
    [totals.succeeded + (totals.watched_succeeded ?? 0), 'succeeded', 'ok'],
    [totals.failed + (totals.watched_failed ?? 0), 'failed', 'bad'],
    [totals.expired, 'expired', 'bad'],
    [unreported, 'released', ''],
    [totals.failed_tries ?? 0, totals.failed_tries === 1 ? 'failed try' : 'failed tries', 'warn'],
    [totals.timeout, 'gave up waiting', 'warn'],
    [totals.rejected, 'rejected', 'warn'],
  ];
  const badges = counts
    .filter(([n]) => n > 0)
    .map(([n, name, tone]) => html`<span class="badge ${tone}">${count(n)} ${name}</span>`);
  if (badges.length === 0) return null;

  const program = totals.program && html`, all processes of <${Name} of=${totals.program} whole />`;
  const covered = totals.whole_range ? '' : ` (only the last ${duration(totals.since_ms)} are counted)`;
  return html`<p class="totals">
    ${badges}
    <span class="muted">since <${Time} at=${now - totals.since_ms} />${covered}${program}</span>
  </p>`;
}
