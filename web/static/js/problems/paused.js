// The pauses of a problem's jobs. They come from the jobs' present state, whatever the problem's row says.
import { html, Key } from '../ui.js';
import { useApi } from '../parts/data.js';
import { PauseButton, PauseNote } from '../pause.js';
import { href } from '../state.js';

/** The largest page of jobs. */
const pageRows = 500;
/** How many paused jobs the card shows. */
const firstJobs = 6;

/**
 * Polls the paused jobs among some keys.
 * @param {string[]} keys @param {number} every in ms @param {string} again a change triggers a request
 * @returns {{list: Api.Job[], reload: () => void}}
 */
export function usePausedJobs(keys, every, again) {
  const query = { state: 'paused', q: keys.length === 1 ? keys[0] : '', limit: pageRows };
  const { data, reload } = useApi('/jobs', keys.length > 0 ? query : null, every, again);
  return { list: (data?.rows ?? []).filter((job) => keys.includes(job.key)), reload };
}

/** @param {{list: Api.Job[], onChanged: () => void}} props */
export function PausedJobs({ list, onChanged }) {
  if (list.length === 0) return null;
  const items = list.slice(0, firstJobs).map(
    (job) => html`<div key=${job.key} class="paused-job">
      <p>
        <a href=${href('/job', { key: job.key })}><${Key} of=${job.key} whole link=${false} /></a>${' '}
        ${job.watched ? 'still runs, because it uses --watch-only, but' : 'is skipped on all hosts, and'} doesn’t trigger alerts.
      </p>
      <${PauseNote} of=${job.pause} />
      <div class="acts"><${PauseButton} of=${job} onDone=${onChanged} /></div>
    </div>`,
  );
  return html`<section class="card paused-jobs">
    <header><h2>${list.length === 1 ? 'The job is paused' : 'Paused jobs'}</h2></header>
    ${items}
    ${list.length > firstJobs && html`<a href=${href('/jobs', { state: 'paused' })}>Show all paused jobs</a>`}
  </section>`;
}
