// Applies the console's style sheets. They are a part of the script, so that both always come from the same version.
import base from '../css/base.css';
import parts from '../css/parts.css';
import range from '../css/range.css';
import pages from '../css/pages.css';
import jobs from '../css/jobs.css';
import overview from '../css/overview.css';
import problem from '../css/problem.css';
import contention from '../css/contention.css';
import clients from '../css/clients.css';
import history from '../css/history.css';
import lanes from '../css/lanes.css';
import deploy from '../css/deploy.css';
import settings from '../css/settings.css';
import signin from '../css/signin.css';

// A later sheet overrides an earlier one.
const texts = [
  base,
  parts,
  range,
  pages,
  jobs,
  overview,
  problem,
  contention,
  clients,
  history,
  lanes,
  deploy,
  settings,
  signin,
];

// The content security policy forbids a style element, but not a sheet that a script has constructed.
const sheet = new CSSStyleSheet();
sheet.replaceSync(texts.join('\n'));
document.adoptedStyleSheets = [sheet];
