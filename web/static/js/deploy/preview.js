// The preview: a diagram of the cluster, and all files without their secrets.
import { useState } from '../../vendor/hooks.mjs';
import { html, Badge, Empty } from '../ui.js';
import { folders } from './spec.js';

/** @typedef {{path: string, mode: string, bytes: number, secret: boolean, text: string}} File */

/** The nodes in a ring, all connected to each other. @param {{spec: import('./spec.js').Spec}} props */
export function Picture({ spec }) {
  const n = spec.node.length,
    width = 640,
    height = 300;
  const at = spec.node.map((_, i) => {
    const angle = -Math.PI / 2 + (2 * Math.PI * i) / Math.max(1, n);
    return {
      x: width / 2 + Math.cos(angle) * (n > 1 ? 200 : 0),
      y: height / 2 - 14 + Math.sin(angle) * (n > 1 ? 92 : 0),
    };
  });
  const says = `${n} nodes: ${spec.node.map((node) => `${node.id} at ${node.hosts[0] ?? 'no host yet'}`).join(', ')}`;
  return html`<svg class="topology" viewBox="0 0 ${width} ${height}" role="img" aria-label=${says}>
    ${at.flatMap((a, i) => at.slice(i + 1).map((b) => html`<line class="edge" x1=${a.x} y1=${a.y} x2=${b.x} y2=${b.y}/>`))}
    ${spec.node.map(
      (
        node,
        i,
      ) => html`<g><circle cx=${at[i].x} cy=${at[i].y} r="30"/><text x=${at[i].x} y=${at[i].y + 5}>${node.id}</text>
      <text class="sub" x=${at[i].x} y=${at[i].y + 48}>${node.hosts[0] ?? 'no host yet'}</text></g>`,
    )}</svg>`;
}

/** @param {{faults: import('./spec.js').Fault[], notes: import('./spec.js').Fault[]}} props */
export function Findings({ faults, notes }) {
  if (!faults.length && !notes.length) return html`<p><${Badge} kind="ok">no errors</${Badge}></p>`;
  return html`<ul class="findings">
    ${faults.map((f) => html`<li><${Badge} kind="bad">error</${Badge}> <span>${f.field && html`<code>${f.field}</code> `}${f.text}</span></li>`)}
    ${notes.map((f) => html`<li><${Badge} kind="warn">note</${Badge}> <span>${f.text}</span></li>`)}</ul>`;
}

/** @param {{text: string}} props */
export function Copy({ text }) {
  const [said, setSaid] = useState('');
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(text);
      setSaid('Copied');
    } catch {
      setSaid('Copy failed');
    }
    setTimeout(() => setSaid(''), 2000);
  };
  return html`<button type="button" class="small" onClick=${copy}><span aria-live="polite">${said || 'Copy'}</span></button>`;
}

/** @param {{files: File[]}} props */
export function Files({ files }) {
  const [chosen, setChosen] = useState('README.md');
  const file = files.find((f) => f.path === chosen) ?? files.find((f) => f.path === 'README.md') ?? files[0];
  if (!file) return html`<${Empty} title="No files yet"><p>Correct the errors to see the files.</p></${Empty}>`;
  return html`<div class="files"><nav aria-label="Files of the bundle" tabindex="0">${folders(files).map(
    (f) => html`<div key=${f.folder}>${f.folder && html`<h3>${f.folder}/</h3>`}
      ${f.files.map(
        (
          /** @type {File} */ one,
        ) => html`<button type="button" class="file" key=${one.path} aria-current=${one.path === file.path ? 'true' : undefined} onClick=${() => setChosen(one.path)}>
        ${one.path.slice(one.path.lastIndexOf('/') + 1)}${one.secret && html` <span class="muted" title="only the owner can read this file">secret</span>`}</button>`,
      )}</div>`,
  )}</nav>
    <div class="shown"><header><code>${file.path}</code><span class="muted">${file.mode} · ${file.bytes.toLocaleString('en')} bytes</span>${file.text && !file.secret && html`<${Copy} text=${file.text}/>`}</header>
      <pre class="raw" tabindex="0" aria-label=${`Contents of ${file.path}`}>${file.text || 'A Grafana dashboard. It is not shown here.'}</pre></div></div>`;
}

const languages = [
  { file: 'acquire.sh', name: 'Shell' },
  { file: 'acquire.go', name: 'Go' },
  { file: 'acquire.rs', name: 'Rust' },
];

/** Examples of how a client acquires a lock. @param {{files: File[], spec: import('./spec.js').Spec}} props */
export function Snippets({ files, spec }) {
  const [language, setLanguage] = useState('acquire.sh');
  const client = spec.client[0]?.name;
  const file = files.find((f) => f.path === `clients/${client}/${language}`);
  if (!file) return null;
  return html`<section class="card"><header><h2>How ${client} takes a lock</h2><div class="segment more">${languages.map((l) => html`<button type="button" aria-pressed=${language === l.file} onClick=${() => setLanguage(l.file)}>${l.name}</button>`)}</div><${Copy} text=${file.text}/></header>
    <pre class="raw" tabindex="0" aria-label="Example">${file.text}</pre></section>`;
}
