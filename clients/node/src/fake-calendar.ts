// The fake's checks of a schedule and a zone. They find typing errors, and accept everything that the server accepts.

const SHORTCUT = /^@(hourly|daily|midnight|weekly|monthly|yearly|annually)$/i;
const ZONE = /^(?:posix\/)?([A-Z][\w+/-]*)$/;

const FIELDS = [
  { name: 'minute', min: 0, max: 59 },
  { name: 'hour', min: 0, max: 23 },
  { name: 'day of month', min: 1, max: 31 },
  { name: 'month', min: 1, max: 12, names: /^(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)$/i },
  { name: 'day of week', min: 0, max: 7, names: /^(sun|mon|tue|wed|thu|fri|sat)$/i },
];

/** Returns what is wrong with a schedule or a zone, or undefined. */
export function calendarMistake(schedule: string | undefined, zone: string | undefined): string | undefined {
  const mistake = schedule?.split(';').map(lineMistake).find(Boolean);
  if (mistake) return `invalid schedule ${JSON.stringify(schedule)}: ${mistake}`;
  if (!zone || isZone(zone)) return undefined;
  return `unknown time zone ${JSON.stringify(zone)}: use a name such as Europe/Berlin or UTC`;
}

function lineMistake(line: string): string | undefined {
  if (SHORTCUT.test(line.trim())) return undefined;
  const columns = line.trim().split(/\s+/);
  if (columns.length !== FIELDS.length) return 'write five fields, or a shortcut such as @daily';

  for (const [i, { name, min, max, names }] of FIELDS.entries()) {
    const isInRange = (value: string) => Number(value) >= min && Number(value) <= max;
    const isValue = (value: string) => /^[*?]$/.test(value) || isInRange(value) || names?.test(value);
    const isItem = (item: string) => {
      const [range = '', step = '1'] = item.split('/');
      return range.split('-').every(isValue) && Number(step) >= 1;
    };
    const wrong = columns[i]?.split(',').find((item) => item && !isItem(item));
    if (wrong) return `invalid ${name} ${JSON.stringify(wrong)}: use ${min} to ${max}`;
  }
  return undefined;
}

function isZone(zone: string): boolean {
  const [, timeZone] = ZONE.exec(zone) ?? [];
  try {
    return Boolean(timeZone && new Intl.DateTimeFormat('en', { timeZone }));
  } catch {
    return false;
  }
}
