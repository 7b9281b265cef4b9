import test from 'node:test';
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { searchText } from '../static/js/parts/match.js';
import { parseLinked, parseTyped, typedText } from '../static/js/parts/range-input.js';
import { parseIncident, parseRange } from '../static/js/parts/range.js';

const table = new URL('../../cmd/ticketing/internal/inspectcmd/testdata/times.json', import.meta.url);

for (const group of JSON.parse(readFileSync(table, 'utf8'))) {
  test(`the console reads what --since reads, in ${group.zone} at ${group.now}`, () => {
    process.env.TZ = group.zone;
    const now = Date.parse(group.now);
    for (const { text, from, to, refused } of group.cases) {
      const { params, reason } = parseTyped(text, now);
      if (refused) {
        assert.match(reason ?? '', new RegExp(refused, 'i'), text);
        continue;
      }
      assert.equal(reason, undefined, text);
      const query = new URLSearchParams(params);
      const range = parseRange(query, now);
      assert.equal((parseIncident(query) ?? range).from, Date.parse(from), text);
      if (to) assert.equal(range.to, Date.parse(to), text);

      const again = parseTyped(typedText(range), now).params;
      assert.ok(Math.abs(again.from - range.from) < 1000 && Math.abs(again.to - range.to) < 1000, text);
    }
  });
}

const now = Date.parse('2031-05-20T21:30:00+02:00');
const at = (time) => String(Date.parse(`2031-05-${time}+02:00`));

test('a date is shown as its day, a time with its surroundings, and a usual length follows the present', () => {
  process.env.TZ = 'Europe/Berlin';
  assert.deepEqual(parseTyped('19 May', now).params, { from: at('19T00:00'), to: at('20T00:00') });
  const { from, to } = parseTyped('12:00', now).params;
  assert.deepEqual([from, to], [at('20T11:55'), at('20T12:05')]);
  assert.deepEqual(parseTyped('1w', now).params, { since: '7d' });
});

test('a link can have its times in any form', () => {
  process.env.TZ = 'Europe/Berlin';
  const read = (query) => parseLinked(new URLSearchParams(query), now);
  const params = { from: at('20T19:30'), to: at('20T21:30') };
  for (const query of [
    'from=2031-05-20T17:30:00Z&to=2031-05-20T21:30:00+02:00',
    `from=${params.from / 1000}&to=${params.to / 1000}`,
    `from=${params.from}`,
    'from=now-2h&to=now',
    'since=2h',
  ]) {
    assert.deepEqual(read(query), { params }, query);
  }
  assert.deepEqual(read('at=2031-05-20T17:30Z'), { params: { at: params.from } });
  assert.match(read('from=2030-11-31&to=now').reason, /2030-11-31 is not a valid date/);
  assert.match(read(`from=${params.to}&to=${params.from}`).reason, /start must be before the end/);
  for (const query of [`to=${params.to}`, 'to=now', 'since=1h&to=5000'])
    assert.match(read(query).reason, /no start/, query);
  assert.match(read(`from=1000&to=${params.to}000`).reason, /out of range/);
  for (const own of ['', 'since=1h', 'from=1000&to=5000', 'at=1000']) assert.deepEqual(read(own), {}, own);
});

// Each line has a kind of input, a text, and its recorded meaning. Never regenerate the file.
test('recorded inputs keep their meaning, except that a typed range includes its last day', () => {
  process.env.TZ = 'Europe/Berlin';
  const then = Date.parse('2027-01-03T21:30:00+01:00');
  const read = {
    typed: (text) => String(new URLSearchParams(parseTyped(text, then).params)),
    link: (text) => String(new URLSearchParams(parseLinked(new URLSearchParams(text), then).params)),
    search: searchText,
  };
  const endsWithDate = /( to | - |–| until )(2026-12-30|1 Jan|Saturday|yesterday|today|2 Jan UTC)$/;
  const dayLater = (params) => params.replace(/to=(\d+)/, (_, ms) => `to=${Number(ms) + 24 * 3600000}`);
  for (const line of readFileSync(new URL('inputs-0.9.0.tsv', import.meta.url), 'utf8').match(/.+/g)) {
    const [kind, text, result] = line.split('\t');
    assert.equal(read[kind](text), endsWithDate.test(text) ? dayLater(result) : result, line);
  }
});
