// The preview of a bundle's files, without their secrets.
import { useState } from '../../vendor/hooks.mjs';
import { html } from '../ui.js';
import { Copy } from '../parts/controls.js';
import { Section } from './fields.js';
import { folders } from './spec.js';

/** @typedef {Api.PreviewFile} File */

/** @param {{files: File[]}} props */
export function Preview({ files }) {
  if (files.length === 0) return null;
  const gist = `${files.length} files, with examples for each client library`;
  return html`<section class="card flush preview">
    <${Section} title="Preview the bundle" gist=${gist}><${Files} files=${files} /><//>
  </section>`;
}

/** @param {{files: File[]}} props */
function Files({ files }) {
  const [chosen, setChosen] = useState('README.md');
  const file = files.find((f) => f.path === chosen) ?? files.find((f) => f.path === 'README.md') ?? files[0];
  const entry = (/** @type {File} */ { path, secret }) =>
    html`<button type="button" class="file" key=${path} aria-current=${path === file.path ? 'true' : undefined}
      onClick=${() => setChosen(path)}>
      ${path.slice(path.lastIndexOf('/') + 1)}
      ${secret && html` <span class="muted" title="only the owner can read this file">secret</span>`}
    </button>`;
  const tree = folders(files).map(
    (f) => html`<div key=${f.folder}>${f.folder && html`<h3>${f.folder}/</h3>`}${f.files.map(entry)}</div>`,
  );
  const text = file.text || 'A Grafana dashboard. It is not shown here.';
  return html`<div class="files whole">
    <nav aria-label="Files of the bundle" tabindex="0">${tree}</nav>
    <div class="shown">
      <header>
        <code>${file.path}</code>
        <span class="muted">${file.mode} · ${file.bytes.toLocaleString('en')} bytes</span>
        ${file.text && !file.secret && html`<${Copy} text=${file.text} />`}
      </header>
      <pre class="raw" tabindex="0" aria-label="Contents of ${file.path}">${text}</pre>
    </div>
  </div>`;
}
