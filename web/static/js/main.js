// The start of generated/console.js. That file contains both pages below, but runs only the one that is imported.
import './theme.js';
import './styles.js';

if (document.body.dataset.page === 'deploy') await import('./deploy.js');
else await import('./app.js');

document.getElementById('unloaded')?.remove();
