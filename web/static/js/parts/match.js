// The console's rule for matching a search. No side effects.

/**
 * Whether one of some texts contains a search text, in any case. A star matches any text, and spaces also match
 * the underscores that key_for puts in their place.
 * @param {string} q @param {(string | undefined)[]} texts
 */
export function matches(q, ...texts) {
  const lower = q.trim().toLowerCase();
  const spellings = [lower, lower.replaceAll(' ', '_')].map((spelling) => spelling.split('*'));
  return texts.some((text = '') => spellings.some((parts) => containsInOrder(text.toLowerCase(), parts)));
}

/**
 * Reports whether a problem that the server has listed for a key is about it. The server reads a key with * or ? as a
 * pattern, and then lists the problems of other keys too.
 * @param {string[] | undefined} names the problem's keys and patterns @param {string} key
 */
export function isAboutKey(names, key) {
  if (!names?.length || !/[*?]/.test(key)) return true;
  return names.some((name) => name === key || (name.includes('*') && matches(name, key)));
}

/** The first quoted part of a text. A quote within a word, as in "isn't", doesn't count. */
const quoted = /(?:^|[\s=(])(?:"((?:\\.|[^"])+)"|'((?:\\.|[^'])+)'|`([^`]+)`|[“‘]([^”’]+)[”’])(?=$|[\s.,:;)])/;

/** The field "key" of a line in a text log or a JSON log. */
const keyField = /(?:^|\s)key=(?:"((?:\\.|[^"])+)"|(\S+))|"key": ?"((?:\\.|[^"])+)"/;

/** The longest search that the server accepts, in bytes. */
const longestSearch = 128;

/** How many words of a line are looked up, one after the other. */
const mostGuesses = 8;

/** A text with more words is a pasted line, and not a name. */
const mostLooseWords = 4;

const unescaped = (/** @type {string} */ text) => text.replace(/\\(["'\\])/g, '$1');

/** Returns what to search for. In a pasted line, that is its key or else the quoted name. @param {string} typed */
export function searchText(typed) {
  const name = (keyField.exec(typed) ?? quoted.exec(typed))?.slice(1).find(Boolean);
  return shortened((name ? unescaped(name) : typed).trim());
}

/** Cuts a text to the length that the server accepts in a search. @param {string} text */
export function shortened(text) {
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(longestSearch));
  return text.slice(0, read);
}

/**
 * Returns the parts of a pasted line that may be names, for when its search text finds nothing. Words that have more
 * than letters come first, because they are rarely part of the message. A client, as in "web-1 shop[7]", comes last.
 * @param {string} typed
 */
export function guessesIn(typed) {
  const client = /[\w.-]+ [\w.-]+(?=\[\d+\])/.exec(typed) ?? [];
  const values = typed.replace(/"\w+":|\b\w+=|\S+\[\d+\]/g, ' ').split(/[\s"]+/);
  const words = values.map((word) => word.replace(/^['`([{]+|['`)\]}.,:;]+$/g, ''));
  const names = words.filter((word) => !/^[\d.:TZ+%@-]*(?:[µnm]?s|[mhd])?$/.test(word)); // times and figures
  const likeliest = new Set([...names.filter((word) => /[^a-z]/i.test(word)), ...names]);
  const guesses = [...[...likeliest].slice(0, mostGuesses), ...client].map(searchText);
  return guesses.filter((guess) => guess !== searchText(typed));
}

/**
 * Returns searches for a name that was typed as people write it in a message, such as "order 4711" or "#4711" for
 * order:4711. The strictest comes first. The server reads a question mark as one character.
 * @param {string} typed
 */
export function looseSearches(typed) {
  const text = searchText(typed);
  const words = text.split(/[\s#]+/).filter(Boolean);
  if (words.length === 0 || words.length > mostLooseWords || words[0] === text) return [];
  return words.length === 1 ? words : [`*${words.join('?')}`, `*${words.join('*')}*`].map(searchText);
}

/** Fencing tokens follow the clock, in microseconds. @param {string} text */
export const looksLikeToken = (text) => /^\d{16}$/.test(text);

/** @param {string} text @param {string[]} parts */
function containsInOrder(text, parts) {
  let next = 0;
  for (const part of parts) {
    const found = text.indexOf(part, next);
    if (found < 0) return false;
    next = found + part.length;
  }
  return true;
}

/** Returns the pattern for the keys that a search text finds. @param {string} q */
export function patternFor(q) {
  return q.includes('*') ? q : `*${q.slice(0, 126)}*`; // a pattern has at most 128 bytes
}

/** Returns a search text in the case that some keys use, for a route that heeds case. @param {string[]} keys @param {string} q */
export function spelledAsIn(keys, q) {
  const spell = (/** @type {string} */ part) => {
    if (keys.some((key) => key.includes(part))) return part;
    const key = keys.find((each) => matches(part, each)) ?? part;
    const start = key.toLowerCase().indexOf(part.toLowerCase());
    return key.slice(start, start + part.length);
  };
  return q.split('*').map(spell).join('*');
}
