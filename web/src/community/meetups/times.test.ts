import { expect, test } from 'vitest';
import { setTime } from '../../store/time.ts';
import { isKnownZone, formatRange, formatRangeInZone, startingAt, formatTimeUntil, wallTime } from './times.ts';

const at = (utc: string) => Date.parse(`${utc}Z`);
const inBerlin = (starts: string, ends: string) => ({
  starts_at: at(starts),
  ends_at: at(ends),
  zone: 'Europe/Berlin',
});
const plain = (said?: string) => said?.replaceAll(',', ''); // Versions of ICU differ in their commas.
setTime({ server: at('2027-03-01T00:00'), device: Date.now(), speed: 1 });

test('a wall time is what the clocks of the zone show, also at midnight and when they are put forward', () => {
  expect(
    ['2027-03-27T23:00', '2027-03-28T00:59', '2027-03-28T01:00'].map((utc) => wallTime(at(utc), 'Europe/Berlin')),
  ).toEqual(['2027-03-28T00:00', '2027-03-28T01:59', '2027-03-28T03:00']);
});

test('a span names its second day, and a year that is far away', () => {
  expect(plain(formatRange(inBerlin('2027-03-14T18:30', '2027-03-14T20:00'), 'Europe/Berlin'))).toBe(
    'Sun 14 Mar 19:30 – 21:00',
  );
  expect(plain(formatRange(inBerlin('2027-03-14T18:30', '2027-03-14T23:30'), 'Europe/Berlin'))).toBe(
    'Sun 14 Mar 19:30 – Mon 15 Mar 00:30',
  );
  expect(plain(formatRange(inBerlin('2028-03-14T18:30', '2028-03-14T20:00'), 'Europe/Berlin'))).toBe(
    'Tue 14 Mar 2028 19:30 – 21:00',
  );
});

test('the time at the meetup is said only if its clocks differ, and its day only if that does', () => {
  const evening = inBerlin('2027-03-14T18:30', '2027-03-14T20:00');
  expect(formatRangeInZone(evening, 'Europe/Paris')).toBeUndefined();
  expect(formatRangeInZone(evening, 'Europe/London')).toBe('19:30 – 21:00');
  expect(plain(formatRangeInZone(evening, 'Asia/Tokyo'))).toBe('Sun 14 Mar 19:30 – 21:00');
  expect([isKnownZone('Mars/Olympus'), formatRangeInZone({ ...evening, zone: 'Mars/Olympus' }, 'UTC')]).toEqual([
    false,
    undefined,
  ]);
});

test('the end moves with the start, also through a year that is typed digit by digit', () => {
  const evening = { starts: '2027-03-14T23:00', ends: '2027-03-15T01:00' };
  expect(['0002', '0020', '0202', '2028'].reduce((w, year) => startingAt(w, `${year}-12-31T23:00`), evening).ends).toBe(
    '2029-01-01T01:00',
  );
  for (const odd of ['', '20277-03-14T23:00']) expect(startingAt(evening, odd)).toEqual({ ...evening, starts: odd });
});

test('nothing begins in 0 hours', () => {
  expect([1000, 25 * 60_000, 59.5 * 60_000, 13 * 3_600_000].map(formatTimeUntil)).toEqual([
    'in 1 minute',
    'in 25 minutes',
    'in 1 hour',
    'in 13 hours',
  ]);
});
