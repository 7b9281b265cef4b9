// The controls of the forms on the pages Deploy and Settings. Each field shows its errors.
import { useState } from '../../vendor/hooks.mjs';
import { html, Badge } from '../ui.js';
import { labelOf } from './labels.js';
import { faultsAt, numberOf, words } from './spec.js';

/** @typedef {import('./spec.js').Spec} Spec */
/** @typedef {import('./draft.js').Aside} Aside */
/**
 * spec has the typed values, including those of hidden fields.
 * completed is the spec with what the server has chosen for its empty fields. It lags behind the form by one request.
 * @typedef {{spec: Spec, completed?: Spec, faults: Api.Fault[], aside: Aside,
 *   set: (change: Partial<Spec>, aside?: Aside) => void}} Props
 */

/**
 * at is the field's path, which also decides its label unless one is given.
 * @template Value
 * @typedef {{at: string, value: Value, faults: Api.Fault[], label?: string, hint?: string, placeholder?: string,
 *   onChange: (value: Value) => void}} FieldProps
 */

/** @param {FieldProps<string> & {type?: string, rows?: number, inputmode?: string}} props */
export function Field({ at, label = labelOf(at), value = '', faults, onChange, hint, type = 'text', rows, ...rest }) {
  const wrong = faultsAt(faults, at).join(' ');
  const id = `wrong-${at.replaceAll(/[^a-z0-9]+/g, '-')}`;
  const common = {
    ...rest,
    name: at,
    value,
    autocomplete: type === 'password' ? 'new-password' : 'off', // or the browser fills in the saved admin token
    spellcheck: false,
    onInput: (/** @type {Typed} */ e) => onChange(e.currentTarget.value),
    'aria-invalid': wrong !== '',
    'aria-describedby': wrong ? id : undefined,
  };
  const area = html`<textarea class="mono" rows=${rows} ...${common}></textarea>`;
  return html`<label class="field ${wrong && 'wrong'}">
    ${label}
    ${rows ? area : html`<input type=${type} ...${common} />`}
    ${wrong ? html`<small class="says" id=${id}>${wrong}</small>` : hint && html`<small>${hint}</small>`}
  </label>`;
}

/** The value is undefined while the server hasn't sent its default. @param {FieldProps<boolean | undefined>} props */
export function Check({ at, label = labelOf(at), value, faults = [], onChange, hint }) {
  return html`<div>
    <label class="check">
      <input type="checkbox" name=${at} checked=${value ?? false} indeterminate=${value === undefined}
        onChange=${(/** @type {Typed} */ e) => onChange(e.currentTarget.checked)} />
      <span>${label}${hint && html`<small>${hint}</small>`}</span>
    </label>
    <${Wrong} of=${at} faults=${faults} />
  </div>`;
}

/** @param {FieldProps<string> & {options: {value: string, name: string}[]}} props */
export function Choice({ at, label = labelOf(at), value, faults = [], options, onChange }) {
  return html`<div>
    <label class="field">
      ${label}
      <select name=${at} value=${value} onChange=${(/** @type {Typed} */ e) => onChange(e.currentTarget.value)}>
        ${options.map((o) => html`<option value=${o.value}>${o.name}</option>`)}
      </select>
    </label>
    <${Wrong} of=${at} faults=${faults} />
  </div>`;
}

/** The errors of exactly one path, such as a list as a whole. @param {{of: string, faults: Api.Fault[]}} props */
export function Wrong({ of, faults }) {
  const wrong = faults.filter((f) => f.field === of).map((f) => f.text);
  return wrong.length > 0 && html`<p class="says" role="alert" data-at=${of}>${wrong.join(' ')}</p>`;
}

/**
 * A list in one line. The text stays as it was typed, until the list is changed in another way.
 * @param {FieldProps<string[] | undefined>} props
 */
export function ListField({ value, onChange, ...rest }) {
  const [text, setText] = useState('');
  const typed = (/** @type {string} */ next) => {
    setText(next);
    onChange(words(next));
  };
  const listed = value?.join(', ') ?? '';
  const isTyped = words(text).join(', ') === listed;
  return html`<${Field} ...${rest} value=${isTyped ? text : listed} onChange=${typed} />`;
}

/**
 * It isn't an input of the type number, which would report a typing error as an empty field.
 * @param {FieldProps<number | string | undefined>} props
 */
export function NumberField({ onChange, ...rest }) {
  const typed = (/** @type {string} */ text) => onChange(numberOf(text));
  return html`<${Field} ...${rest} inputmode="numeric" onChange=${typed} />`;
}

/**
 * Returns a function that gives the props of the field for a member of an object.
 * @template {object} T
 * @param {T} object
 * @param {string} prefix of its members' paths in the spec
 * @param {Api.Fault[]} faults
 * @param {(changed: T) => void} replace
 * @returns {(name: keyof T & string) => object}
 */
export function binder(object, prefix, faults, replace) {
  return (name) => ({
    at: prefix + name,
    value: object[name],
    faults,
    onChange: (/** @type {T[keyof T]} */ value) => replace({ ...object, [name]: value }),
  });
}

/**
 * A folded part of the form. The style sheet shows its badge while it contains an error.
 * @param {{title: string, gist: string, at?: string, open?: boolean, children: Content}} props gist: its state
 */
export function Section({ title, gist, at, open, children }) {
  return html`<details class="section" open=${open}>
    <summary><b>${title}</b> <span class="muted">${gist}</span> <${Badge} kind="bad">error<//></summary>
    <div class="form" data-at=${at}>${children}</div>
  </details>`;
}

/**
 * Returns a group of fields for each item of a list. A removed item is set aside, and a button brings it back.
 * @template Item
 * @param {Pick<Props, 'faults' | 'aside'>} props
 * @param {{at: string, noun: string, list: Item[], fresh: Item, least?: number, nameOf: (item: Item) => string,
 *   replace: (list: Item[], aside?: Aside) => void,
 *   fields: (item: Item, at: string, replace: (item: Item, aside?: Aside) => void, index: number) => Content}} items
 */
export function itemFields({ faults, aside }, { at, noun, list, fresh, least = 0, nameOf, replace, fields }) {
  const removed = /** @type {Item[]} */ (aside[at] ?? []);
  const groups = list.map((item, i) => {
    const name = `${noun} ${nameOf(item)}`.trim();
    const remove = () => replace(list.toSpliced(i, 1), { [at]: [item, ...removed] });
    const button = html`<button type="button" class="small quiet" aria-label="Remove ${name}" onClick=${remove}>
      Remove
    </button>`;
    return html`<div class="item whole" role="group" aria-label=${name} key=${i}>
      <header><h3>${name}</h3>${list.length > least && button}</header>
      <${Wrong} of="${at}[${i}]" faults=${faults} />
      <div class="form">${fields(item, `${at}[${i}].`, (next, more) => replace(list.with(i, next), more), i)}</div>
    </div>`;
  });
  const restore = () => replace([...list, removed[0]], { [at]: removed.slice(1) });
  const restoreButton =
    removed.length > 0 &&
    html`<button type="button" class="small quiet" onClick=${restore}>Restore ${noun} ${nameOf(removed[0])}</button>`;
  return html`${groups}
    <div class="whole adds">
      <button type="button" class="small" onClick=${() => replace([...list, fresh])}>Add ${noun}</button>
      ${restoreButton}
    </div>`;
}

/** Opens the section with the field nearest to a path, and returns that field. @param {string} path */
export function reveal(path) {
  for (let at = path; at !== ''; at = at.replace(/.?[^.[]*$/, '')) {
    const quoted = `"${CSS.escape(at)}"`;
    const field = document.querySelector(`.deploy [name=${quoted}]`) ?? document.querySelector(`[data-at=${quoted}]`);
    field?.closest('details')?.setAttribute('open', '');
    if (field instanceof HTMLElement) return field;
  }
  return null;
}
