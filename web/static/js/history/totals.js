// The counts of a key or a program, with the time that they cover.
import { html, Name } from '../ui.js';
import { count } from '../format.js';
import { changeParams, currentPage } from '../state.js';
import { pageRange } from '../parts/range-picker.js';
import { Time } from '../parts/time.js';

/** The server counts whole minutes. */
const minute = 60000;

/**
 * Each count filters the timeline below it.
 * @param {{of: Api.Totals, errors: number, now: number}} props
 * errors: holds that ended with one; now: when the totals were received
 */
export function Totals({ of: totals, errors, now }) {
  const unreported = Math.max(0, totals.grants - totals.succeeded - totals.failed - totals.expired - errors);
  /** @type {[count: number, name: string, tone: string, result: string][]} */
  const counts = [
    [totals.succeeded + (totals.watched_succeeded ?? 0), 'succeeded', 'ok', 'succeeded'],
    [totals.failed + (totals.watched_failed ?? 0), 'failed', 'bad', 'failed'],
    [totals.expired, 'expired', 'bad', 'expired'],
    [errors, 'ended with an error', 'warn', 'errored'],
    [unreported, 'released or forced', '', 'released'], // the server has one count for both
    [totals.failed_tries ?? 0, totals.failed_tries === 1 ? 'failed try' : 'failed tries', 'warn', 'failed_tries'],
    [totals.timeout, totals.timeout === 1 ? 'timeout' : 'timeouts', 'warn', 'timeout'],
    [totals.rejected, 'rejected', 'warn', 'rejected'],
  ];
  const chosen = currentPage().query.get('result');
  const badges = counts
    .filter(([n, , , result]) => n > 0 || result === chosen)
    .map(
      ([n, name, tone, result]) => html`<button type="button" class="badge ${tone}" aria-pressed=${result === chosen}
        title=${result === chosen ? 'List everything' : 'List only these'}
        onClick=${() => changeParams({ result: result === chosen ? '' : result })}>${count(n)} ${name}</button>`,
    );
  if (badges.length === 0) return null;

  const program = totals.program && html`, all processes of <${Name} of=${totals.program} whole />`;
  const covered = totals.whole_range ? '' : 'only ';
  const { since, to } = pageRange();
  const start = html`<${Time} at=${now - totals.since_ms} />`;
  const end = minute * (Math.floor(to / minute) + 1);
  const period = since || end > now ? html`since ${start}` : html`from ${start} to <${Time} at=${end} />`;
  return html`<p class="totals">
    <span class=${covered ? '' : 'muted'}>Counted ${covered}${period}${program}:</span>
    ${badges}
  </p>`;
}
