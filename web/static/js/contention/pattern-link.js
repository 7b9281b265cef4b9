// The link from a key's page to the figures of its pattern.
import { html } from '../ui.js';
import { href } from '../state.js';
import { chosenTeam } from '../team.js';
import { useApi } from '../parts/data.js';

/** @param {{of: string}} props */
export function PatternLink({ of: name }) {
  const { data } = useApi('/contention/key', { key: name }, 0);
  if (!data) return null; // the rest of the page shows errors

  const key = chosenTeam() ? name : ''; // a link that names a key also finds that of another team
  return html`<a href=${href('/requests', { pattern: data.pattern, key })}>Requests</a>`;
}
