// Fills the recording of a key while its page is open.
import { useEffect, useMemo } from '../../vendor/hooks.mjs';
import { droppedListeners, eventListeners, feed, feedState, lastUpdate } from '../state.js';
import { pastEvent } from '../history/entry.js';
import { arrival } from '../parts/data.js';
import { Recording } from './recording.js';

/** @template Data @typedef {import('../parts/data.js').Polled<Data>} Polled */

/** Smaller changes of the offset between the clocks are ignored, or each slow answer would shake the picture. In ms. */
const clockTolerance = 250;

/** An event takes up to this long to reach the queue from which it can be dropped, in ms. */
const dropMargin = 100;

/** For this long after events were dropped, the page only polls. Any state of such a key is outdated at once. In ms. */
const floodTime = 2000;

/** The server's clock minus the browser's, in ms. */
let clockOffset = 0;

/** Returns the Unix time on the server's clock, in ms. */
export function serverTime() {
  return Date.now() + clockOffset;
}

/** The recording of the last key. It outlives the page, so that the picture is still there after a trace or an outage. */
let last = new Recording('');

/**
 * Subscribes to the events of a key, and returns its recording. The page asks for the key's state again after each event.
 * @param {string} key @param {Polled<Api.Key>} state
 */
export function useRecording(key, state) {
  if (last.key !== key) last = new Recording(key);
  const recording = last;

  useMemo(() => {
    if (!state.data) return;
    const offset = state.data.now_ms - arrival(state.at);
    if (Math.abs(offset - clockOffset) > clockTolerance) clockOffset = offset;
    recording.addState(state.data, state.data.now_ms);
  }, [state.data]);

  useEffect(() => listen(recording, state.reload), [key]);
  return recording;
}

/**
 * Passes the live events to a recording, and returns a function that stops that.
 * @param {Recording} recording @param {() => void} reload
 */
function listen(recording, reload) {
  let lastDrop = -Infinity;
  const onEvent = (/** @type {Api.Event} */ event) => {
    if (event.key !== recording.key) return; // it belongs to the previous page's subscription
    const isFlooded = performance.now() - lastDrop < floodTime;
    if (!isFlooded) reload();
    recording.addLive(pastEvent(event));
  };
  /** @param {number} count @param {import('../feed.js').DropTimes} times */
  const onDropped = (count, { from_ms: from, to_ms: to = serverTime() }) => {
    lastDrop = performance.now();
    recording.addDropped(count, (from ?? to) - dropMargin, to);
  };
  // The time of the last frame comes from the wall clock, because performance.now() stands still while a laptop sleeps.
  const stopLive = () => recording.stopLive((lastUpdate.peek()?.getTime() ?? 0) + clockOffset);

  // The subscription has no query, because the rows of the feed make the server track all keys.
  feed.subscribe({ query: null, events: true, event_key: recording.key, renewals: true });
  eventListeners.add(onEvent);
  droppedListeners.add(onDropped);
  document.addEventListener('visibilitychange', reload); // a hidden tab doesn't poll
  const unsubscribe = feedState.subscribe((state) => {
    if (state === 'open') recording.startLive(serverTime());
    else stopLive();
  });
  return () => {
    unsubscribe();
    document.removeEventListener('visibilitychange', reload);
    droppedListeners.delete(onDropped);
    eventListeners.delete(onEvent);
    stopLive();
  };
}
