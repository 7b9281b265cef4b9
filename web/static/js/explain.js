// Links to the manual. The server knows the section for each topic (admin/manual/explain).
import { html } from './ui.js';

/** @param {{topic?: string, children?: Content}} props Without a topic, there is no link. */
export function Explain({ topic, children = 'More in the manual' }) {
  if (!topic) return null;
  return html`<a class="explain" href="manual/topic/${encodeURIComponent(topic)}">${children}</a>`;
}

/** Explain as a small question mark, for lists in which each item has one. @param {{topic?: string}} props */
export function Help({ topic }) {
  if (!topic) return null;
  const label = 'Explain this in the manual';
  return html`<a class="explain mark" href="manual/topic/${encodeURIComponent(topic)}" title=${label} aria-label=${label}></a>`;
}
