// Says when fewer of a program's clients used their locks than before. The others were down, idle, or working without the lock.
import { html, Key } from '../ui.js';
import { count } from '../format.js';
import { counted, programName, time } from '../contention/text.js';
import { useApi } from '../parts/data.js';
import { fixedParams } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { dipsOf, lengthOf } from './unusual.js';

/** A short range may lie inside such a time, so this much is read on each side of it, in ms. */
const margin = 5 * 60000;

/** @param {{of: Api.Holds | null, subject: import('../api.js').Query}} props of: the summary of the page's range */
export function FewerClients({ of, subject }) {
  const { since, from, to } = pageRange();
  const isShort = !since && to - from < 2 * margin;
  const wider = useApi('/holds', isShort ? { ...subject, ...fixedParams(from - margin, to + margin) } : null, 0);
  const summary = isShort ? wider.data : of;
  const dips = summary?.rows.flatMap((row) => dipsOf(row, summary).map((dip) => ({ ...dip, row }))) ?? [];
  const relevant = dips.filter((one) => one.row.pattern && one.from_ms < to && one.to_ms > from);
  const [dip] = relevant.sort((a, b) => a.during - b.during || lengthOf(b) - lengthOf(a));
  if (!dip) return null;

  const keys = html`<${Key} of=${dip.row.pattern} link=${false} whole />`;
  const who = html`<b>only ${counted(dip.during, 'client')}</b> of ${programName(dip.row.program)}`;
  const when = `From ${time(dip.from_ms)} to ${time(dip.to_ms)}`;
  return html`<p>${when}, ${who} acquired ${keys}, down from ${count(dip.before)}.</p>`;
}
