// Dialogs that confirm an action.
import { useEffect, useRef, useState } from '../vendor/hooks.mjs';
import { html } from './ui.js';
import { post, download, Problem } from './api.js';
import { notify } from './state.js';

/**
 * A modal dialog. Escape closes it.
 * @param {{title: string, onClose: () => void, closedby?: 'any' | 'none', children?: Content}} props
 *   closedby: with any, a click beside it closes it too; with none, only its own buttons do
 */
export function Dialog({ title, onClose, closedby, children }) {
  const element = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useEffect(() => {
    const dialog = element.current;
    const before = /** @type {HTMLElement | null} */ (document.activeElement);
    dialog?.showModal();
    return () => {
      dialog?.close();
      before?.focus();
    };
  }, []);
  /** A file input sends this event too, when its picker closes without a change. @param {Event} e */
  const cancel = (e) => {
    if (e.target !== element.current) return;
    e.preventDefault();
    if (closedby !== 'none') onClose();
  };
  return html`<dialog ref=${element} aria-labelledby="dialog-title" closedby=${closedby} onCancel=${cancel}>
    ${html`<div class="body"><h2 id="dialog-title">${title}</h2>${children}</div>`}
  </dialog>`;
}

/**
 * An action, and the texts of its dialog.
 * @template [Answer=never]
 * @typedef {object} Action
 * @property {string} title
 * @property {string} path
 * @property {object} body
 * @property {Content} says
 * @property {string} button
 * @property {string} [cancel] the label of the other button
 * @property {string | ((answer: Answer) => string)} [done] the message after a success
 * @property {string} [typed] the text that confirms a dangerous action
 * @property {string} [typedName] what that text is
 * @property {string} [file] saves the response under this name
 * @property {Upload} [upload] a file that the request sends instead of the body
 * @property {{name: string, label: string, hint: string, optional?: boolean}[]} [fields] further members of the body
 * @property {boolean} [harmless]
 * @property {(path: string, body: object) => Promise<unknown>} [send] replaces the one request
 */

/**
 * Returns a page's open dialog, if there is one, and the function that opens it.
 * @param {() => void} onDone
 * @returns {[dialog: Content, open: (action: Action) => void]}
 */
export function useAction(onDone) {
  const [action, setAction] = useState(/** @type {Action | null} */ (null));
  return [
    action && html`<${ActionDialog} ...${action} onClose=${() => setAction(null)} onDone=${onDone} />`,
    setAction,
  ];
}

/**
 * Asks for a reason and, for dangerous actions, a text to confirm. Then it sends the request.
 * @template Answer
 * @param {Action<Answer> & {onClose: () => void, onDone?: () => void, children?: Content}} props
 *   children: more fields, whose values the caller puts into body
 */
export function ActionDialog({
  title,
  path,
  body,
  says,
  button,
  cancel = 'Cancel',
  typed,
  typedName,
  done,
  file,
  upload,
  onClose,
  onDone,
  fields = [],
  harmless = false,
  send = post,
  children,
}) {
  const [reason, setReason] = useState('');
  const [confirmed, setConfirmed] = useState('');
  const [values, setValues] = useState(/** @type {Record<string, string>} */ ({}));
  const [problem, setProblem] = useState(/** @type {Problem | null} */ (null));
  const [acting, setActing] = useState(false);
  const [uploaded, setUploaded] = useState(/** @type {File | undefined} */ (undefined));
  const [mayUndo, setMayUndo] = useState(false);
  const ready =
    reason.trim() !== '' &&
    (!upload || uploaded) &&
    (!problem?.undoes || mayUndo) &&
    (typed === undefined || confirmed === typed) &&
    fields.every((f) => f.optional || (values[f.name] ?? '').trim() !== '');

  /** @param {Event} e */
  const act = async (e) => {
    e.preventDefault();
    if (!ready || acting) return;
    setActing(true);
    setProblem(null);
    try {
      const entered = Object.fromEntries(Object.entries(values).map(([name, text]) => [name, text.trim()]));
      const sent = { ...body, ...entered, reason: reason.trim() };
      let answer;
      if (upload && uploaded) {
        const query = new URLSearchParams({ reason: sent.reason });
        if (mayUndo) query.set('refuse_older', '0');
        answer = await post(`${path}?${query}`, await checked(uploaded, upload));
      } else if (file) save(await download(path, sent), file);
      else answer = await send(path, sent);
      if (done) notify(typeof done === 'string' ? done : done(/** @type {Answer} */ (answer)));
      onDone?.();
      onClose();
    } catch (err) {
      if (!(err instanceof Problem)) throw err;
      setProblem(err);
    } finally {
      setActing(false);
      setMayUndo(false);
    }
  };
  /** @param {(text: string) => void} set */
  const typing = (set) => (/** @type {Typed} */ e) => set(e.currentTarget.value);
  const choose = (/** @type {Typed} */ e) => {
    setUploaded(e.currentTarget.files?.[0]);
    setProblem(null);
    setMayUndo(false);
  };
  const fileInput = html`<input type="file" name="file" disabled=${acting} onChange=${choose} />`;
  const ownFields = fields.map(
    ({ name, label, hint }) => html`<label class="field">
      ${label}
      <input name=${name} value=${values[name] ?? ''} maxlength="255" autocomplete="off"
        onInput=${typing((text) => setValues({ ...values, [name]: text }))} />
      <small>${hint}</small>
    </label>`,
  );
  const confirmation = html`<label class="field">
    Type the ${typedName} to confirm
    <input class="mono" name="typed" value=${confirmed} autocomplete="off" spellcheck=${false} onInput=${typing(setConfirmed)} />
  </label>`;
  return html`<${Dialog} title=${title} onClose=${onClose}>
    <div class="says">${says}</div>
    <form style=${{ padding: 0 }} onSubmit=${act}>
      ${children}
      ${ownFields}
      ${upload && html`<label class="field">${upload.label}${fileInput}</label>`}
      ${typed !== undefined && confirmation}
      <label class="field">
        Reason
        <input name="reason" autofocus=${Boolean(children)} value=${reason} maxlength="500" autocomplete="off"
          onInput=${typing(setReason)} />
        <small>${readersOfReason(path)}</small>
      </label>
      ${problem && html`<p class="wrong" role="alert">${problem.message}. <span class="muted">${problem.hint}</span></p>`}
      ${problem?.undoes && html`<${Undoes} changes=${problem.undoes} accepted=${mayUndo} onAccept=${setMayUndo} />`}
      <div class="buttons">
        <button type="button" onClick=${onClose}>${cancel}</button>
        <button type="submit" class="primary ${harmless ? '' : 'danger'}" disabled=${!ready || acting}>
          ${acting ? 'Working…' : button}
        </button>
      </div>
    </form>
  </${Dialog}>`;
}

/** Says who can read the reason for an action. telemetry/events/operator.go has the server's rule. @param {string} path */
function readersOfReason(path) {
  if (path === '/actions/stop' || path === '/actions/pause-job')
    return (
      'All users can read it, including viewers, and see your name. Both also go to the affected clients, ' +
      'and can appear in notifications.'
    );
  return 'Recorded with your name in the audit log and the server’s log. Operators and admins can read it, but viewers can’t.';
}

/**
 * Lists what an outdated file would undo, and asks for a confirmation.
 * @param {{changes: string[], accepted: boolean, onAccept: (accepted: boolean) => void}} props
 */
function Undoes({ changes, accepted, onAccept }) {
  return html`<div class="says">
    <p>If you apply it anyway:</p>
    <ul>${changes.map((change) => html`<li>${change}</li>`)}</ul>
    <label class="check">
      <input type="checkbox" name="undo" checked=${accepted} onChange=${() => onAccept(!accepted)} />
      <b>Apply this outdated file</b>
    </label>
  </div>`;
}

/**
 * A file that has the text magic at an offset.
 * @typedef {{label: string, offset: number, magic: string, wrong: string}} Upload
 */

/** Rejects a wrong file at once: a browser would send all of it first. @param {File} file @param {Upload} upload */
async function checked(file, { offset, magic, wrong }) {
  const found = await file
    .slice(offset, offset + magic.length)
    .text()
    .catch(() => null);
  if (found === magic) return file;
  throw new Problem(0, {
    code: 'bad_request',
    message: found === null ? 'cannot read the file' : wrong,
    hint: 'Nothing was sent. Choose the file again.',
  });
}

/** @param {Blob} blob @param {string} name */
export function save(blob, name) {
  const a = document.createElement('a');
  a.href = URL.createObjectURL(blob);
  a.download = name;
  a.click();
  setTimeout(() => URL.revokeObjectURL(a.href), 10000);
}
