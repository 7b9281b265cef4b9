// The heading of a further part of a page.
import { useEffect, useRef } from '../../vendor/hooks.mjs';
import { currentPage } from '../state.js';
import { html } from '../ui.js';

/**
 * A link with the parameter show=id leads here.
 * @param {{id: string, title: string, loaded: boolean, children?: Content}} props
 *   loaded: the part has its height, so the page can scroll to it; children: what the part shows
 */
export function PartHeading({ id, title, loaded, children }) {
  const heading = useRef(/** @type {HTMLElement | null} */ (null));
  const arrived = loaded && currentPage().query.get('show') === id;
  useEffect(() => {
    if (!arrived) return;
    heading.current?.scrollIntoView();
    heading.current?.focus();
  }, [arrived]);
  return html`<div class="title part"><h2 id=${id} tabindex="-1" ref=${heading}>${title}</h2><p>${children}</p></div>`;
}
