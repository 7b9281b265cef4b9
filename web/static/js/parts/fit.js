// Fits a line of text into its box. The element keeps its whole text, so that the browser can find and copy it. If that is
// too wide, the style sheet draws the attribute data-short in its place.
import { useLayoutEffect, useRef } from '../../vendor/hooks.mjs';
import { keyText } from '../format.js';

/** @typedef {(text: string, length: number) => string} Shorten */

/** The fewest characters that are worth showing. */
const minLength = 6;

// Letters of scripts that are written from right to left.
const rightToLeft = /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;

/** @type {CanvasRenderingContext2D | null} */
let ruler = null;

/** Returns the width of a text in an element's font, in px. @param {HTMLElement} box @param {string} text */
export function textWidth(box, text) {
  ruler ??= document.createElement('canvas').getContext('2d');
  if (!ruler) return 0;
  const { fontWeight, fontSize, fontFamily } = getComputedStyle(box);
  ruler.font = `${fontWeight} ${fontSize} ${fontFamily}`;
  return ruler.measureText(text).width;
}

/** Returns the longest form of a text that fits. @param {HTMLElement} box @param {string} text @param {Shorten} shorten */
function fitted(box, text, shorten) {
  const width = box.getBoundingClientRect().width;
  const estimate = Math.ceil((text.length * width) / box.scrollWidth);
  for (let length = estimate; length > minLength; length--) {
    const short = shorten(text, length);
    if (textWidth(box, short) <= width) return short;
  }
  return shorten(text, minLength);
}

/**
 * Returns the ref for an element that shows a text. A text with escapes or with letters from right to left is only cut off
 * at its end, because its short form would lose their highlight or their order.
 * @param {string} text @param {Shorten} shorten
 */
export function useFit(text, shorten) {
  const ref = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    const box = ref.current;
    const isPlain = keyText(text) === text && !rightToLeft.test(text);
    if (!box || !isPlain) return undefined;
    const observer = new ResizeObserver(() => {
      if (box.scrollWidth > box.clientWidth) box.dataset.short = fitted(box, text, shorten);
      else delete box.dataset.short;
    });
    observer.observe(box);
    return () => {
      observer.disconnect();
      delete box.dataset.short;
    };
  }, [text, shorten]);
  return ref;
}
