// The page Deploy for "ticketing generate --web", without the rest of the console.
import { render } from '../vendor/preact.mjs';
import '../vendor/signals.mjs';
import { html, Toasts } from './ui.js';
import { Deploy } from './pages/deploy.js';

function App() {
  return html`<div class="alone">
    <header class="strip">
      <a class="brand" href="#main"><img src="icon.svg" alt="" />Ticketing</a>
      <span class="muted">Only this machine can open this page. It stores no secrets.</span>
      <a class="last" href="manual/" target="_blank">Manual</a>
    </header>
    <main id="main" tabindex="-1"><${Deploy} alone /></main>
    <${Toasts} />
  </div>`;
}

render(html`<${App}/>`, /** @type {HTMLElement} */ (document.getElementById('app')));
