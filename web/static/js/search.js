// What a search finds beside the active keys.
import { useEffect, useState } from '../vendor/hooks.mjs';
import { html, Key, Name, Result, Who, usePoll } from './ui.js';
import { count, duration, programOf } from './format.js';
import { href } from './state.js';

/** How long after the last keystroke the history is searched, in ms. */
const typingPause = 200;
const keyRows = 20;
const clientBadges = 5;

/** @param {{q: string, match: string}} props */
export function Found({ q, match }) {
  const wanted = `/search?${new URLSearchParams({ q, match, limit: String(keyRows) })}`;
  const [path, setPath] = useState(wanted);
  useEffect(() => {
    const timer = setTimeout(() => setPath(wanted), typingPause);
    return () => clearTimeout(timer);
  }, [wanted]);
  const { data } = usePoll(path, 10000);
  return html`<${FoundTraces} list=${data?.traces ?? []}/><${Clients} q=${q} past=${data?.programs ?? []}/>${data?.matched > 0 && html`<${PastKeys} of=${data}/>`}`;
}

/** What is known of the trace whose ID was typed. @param {{list: NonNullable<Api.Search['traces']>}} props */
function FoundTraces({ list }) {
  return list.map(
    ({
      id,
      key,
      token = '',
      run,
      in_memory,
    }) => html`<p class="clients found-trace"><span class="muted">In this trace:</span><${Key} of=${key} whole/>
    ${run && html`<a class="badge" href=${href('/run', { key, token })}>its run</a>`}
    ${in_memory && html`<a class="badge" href=${href('/traces', { id })}>its spans</a>`}</p>`,
  );
}

/** Programs whose names match, because many users look for a job instead of a key. @param {{q: string, past: {name: string}[]}} props */
function Clients({ q, past }) {
  const { data } = usePoll('/connections', 10000);
  const connected = data
    ? [...data.open, ...data.closed].flatMap((c) => [c.client, c.client_token]).filter((name) => name.includes(q))
    : [];
  const names = [...new Set([...connected.map(programOf), ...past.map((p) => p.name)])];
  if (names.length === 0) return null;
  return html`<p class="clients"><span class="muted">Clients:</span> ${names.slice(0, clientBadges).map((name) => html`<a key=${name} class="badge" href=${href('/client', { name })}><${Name} of=${name}/></a> `)}
    ${names.length > clientBadges && html`<a href=${href('/connections', { q })}>more</a>`}</p>`;
}

/** @param {{of: {keys: any[], matched: number}}} props */
function PastKeys({ of: { keys, matched } }) {
  return html`<section class="card flush found"><header><h2>Past keys and jobs</h2><span class="muted">${matched > keys.length && `${count(keys.length)} of `}${count(matched)}</span></header>
    <div class="scroll" tabindex="0"><table><thead><tr><th scope="col">Key</th><th scope="col" class="wide">Last holder</th><th scope="col">Last result</th><th scope="col" class="num">Last used</th></tr></thead>
    <tbody>${keys.map(
      (k) => html`<tr class="row" key=${k.key} data-past=${k.key}>
      <td class="of-key"><div class="who"><${Key} of=${k.key}/>${k.job && html`<a class="badge" href=${href('/job', { key: k.key })}>job</a>`}</div></td><td class="wide of-name"><${Who} of=${k.last ?? {}} brief/></td>
      <td>${k.last ? html`<${Result} of=${{ ...k.last, kind: k.last.end }}/>` : '–'}</td><td class="num">${duration(k.ago_ms)} ago</td></tr>`,
    )}</tbody></table></div></section>`;
}
