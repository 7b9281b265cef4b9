// Links to the manual. The server knows the section for each topic (internal/manual/explain).
import { html } from './ui.js';

/** @param {{topic?: string, children?: Content}} props Without a topic, as from an older leader, there is no link. */
export function Explain({ topic, children = 'More in the manual' }) {
  if (!topic) return null;
  return html`<a class="explain" href="manual/topic/${encodeURIComponent(topic)}">${children}</a>`;
}
