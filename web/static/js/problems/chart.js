// The figure that explains a problem, from before it began. Without that comparison, a chart would say nothing.
import { html } from '../ui.js';
import { Charts } from '../contention/chart.js';
import { keyText } from '../format.js';
import { useApi } from '../parts/data.js';
import { rangeParams } from '../parts/range.js';
import { chartRange, figuresOf, hasBeforeAndAfter } from './evidence.js';

/** How often the requests of a range that reaches the present are requested, in ms. */
const interval = 5000;

/** @param {{of: Api.ProblemPage, time: Api.ProblemTime, zoom?: import('../parts/range.js').Range}} props */
export function ProblemChart({ of: page, time, zoom }) {
  const figures = figuresOf(page);
  const { pattern, program } = figures ?? {};
  const range = zoom ?? chartRange(time);
  const query = figures && { ...rangeParams(range), pattern, program, trim: '1' };
  const { data } = useApi('/contention/requests', query, range.to > page.now_ms - interval ? interval : 0);
  if (!figures || !data) return null;
  if (!zoom && !hasBeforeAndAfter(data, figures.field, time.from)) return null;
  const title = keyText([program, pattern].filter(Boolean).join(' on ')) || 'All requests';
  return html`<${Charts} of=${data} title=${title} only=${figures.only} />`;
}
