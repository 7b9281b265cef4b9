// The header of every page, and the server's state for screen readers.
import { useEffect, useState } from '../vendor/hooks.mjs';
import { html, Badge, Name } from './ui.js';
import { clock, count, duration } from './format.js';
import { hasOnlyPastRejections } from './health.js';
import { href, lastUpdate, outage, overview, serverProblem, stale, thisNode } from './state.js';
import { needingAttention } from './jobs.js';
import { SearchBox } from './search.js';
import { pageRange, RangePicker, setPageRange } from './parts/range-picker.js';

/** How often screen readers get the state, in milliseconds. */
const announceInterval = 5000;

const states = {
  healthy: { tone: 'ok', text: 'healthy' },
  degraded: { tone: 'warn', text: 'needs attention' },
  unavailable: { tone: 'bad', text: 'unavailable' },
};

function serverState() {
  if (serverProblem.value?.code === 'no_leader') return { tone: 'bad', text: 'no leader' };
  if (serverProblem.value && thisNode.value?.ready === false) return { tone: 'bad', text: 'out of service' };
  if (stale.value)
    return { tone: 'bad', text: lastUpdate.value ? `stale since ${clock(lastUpdate.value)}` : 'disconnected' };

  const health = overview.value?.data.health;
  if (!health) return { tone: '', text: 'connecting' };
  if (hasOnlyPastRejections(health)) return { tone: 'warn', text: 'recent rejections' };
  const { tone, text } = health.warnings && health.state === 'healthy' ? states.degraded : states[health.state];
  // It names its subject, because the badge beside it is about the jobs.
  return { tone, text: `${thisNode.value?.clustered ? 'cluster' : 'server'} ${text}` };
}

/** A healthy server says nothing about its jobs, so they have a badge of their own. */
function JobAlerts() {
  const alerts = needingAttention();
  if (!alerts || stale.value) return null;
  return html`<a class="job-alerts" href=${href('/')}><${Badge} kind=${alerts.tone}>${alerts.text}</${Badge}></a>`;
}

/** Describes the node that serves this console. In a cluster, the data comes from the leader. */
export function NodeFacts() {
  const node = thisNode.value;
  if (!node) return null;
  const leader = serverProblem.value?.code !== 'no_leader' && node.leader.id;
  const ofCluster = html`<dt>Leader</dt><dd>${leader || 'none'}</dd><dt>This node</dt><dd>${node.id}</dd>`;
  const ofSingle = html`<dt>Locks</dt><dd>${node.durable ? 'on disk' : 'in memory'}</dd>`;
  return html`<dl class="facts node-facts wide">
    ${node.clustered ? ofCluster : ofSingle}<dt>Uptime</dt><dd>${duration(node.uptime_ms)}</dd>
  </dl>`;
}

/** Shows that the range follows the present, or leads back there. */
function Live() {
  if (!pageRange().since) {
    const reset = () => setPageRange({ incident: '' });
    return html`<button type="button" class="quiet to-now wide" onClick=${reset}>Back to now</button>`;
  }
  if (stale.value || !lastUpdate.value) return null;
  return html`<span class="live wider" title="Updated at ${clock(lastUpdate.value)}">Live</span>`;
}

function Identity() {
  const node = thisNode.value;
  const { tone, text } = serverState();
  return html`<div class="identity">
    <a class="cluster-name" href=${href('/cluster')}>
      <${Name} of=${node?.cluster_name || location.hostname} /><${Badge} kind=${tone}>${text}</${Badge}>
    </a>
    ${node?.draining && html`<${Badge} kind="warn">draining</${Badge}>`}<${JobAlerts} />
  </div>`;
}

export function Strip() {
  return html`<header class="strip"><${Identity} /><${SearchBox} /><${RangePicker} /><${Live} /></header>`;
}

function announcement() {
  if (outage.value) return outage.value;
  if (stale.value) return 'Connection lost. The data shown is out of date.';
  const { health, locks } = overview.value?.data ?? {};
  if (!health || !locks) return '';
  const parts = [
    serverState().text,
    needingAttention()?.text,
    `${count(locks.held)} locks held`,
    `${count(locks.waiters)} waiters`,
  ];
  return parts.filter(Boolean).join(', ');
}

/** Announces the state to screen readers every few seconds. */
export function Announcer() {
  const [text, setText] = useState('');
  useEffect(() => {
    const timer = setInterval(() => setText(announcement()), announceInterval);
    return () => clearInterval(timer);
  }, []);
  return html`<div class="sr-only" aria-live="polite">${text}</div>`;
}
