// Formats meetup times. A wall time is a local date and time without an offset, such as
// "2027-03-14T19:30". Only the server converts wall times to instants, so daylight saving gaps and
// overlaps are handled in one place.

import { serverNow } from '../../store/time.ts';
import { cachedFormatter, formatRelative, locale } from '../../i18n/index.ts';

export const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];

export const ownZone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

/**
 * isKnownZone reports whether the browser supports a time zone. The server's time zone database may be
 * newer.
 */
export function isKnownZone(zone: string): boolean {
  try {
    return Boolean(wallTime(0, zone));
  } catch {
    return false;
  }
}

const walls = new Map<string, Intl.DateTimeFormat>();

export function wallTime(at: number, timeZone: string): string {
  if (!walls.has(timeZone))
    walls.set(
      timeZone,
      new Intl.DateTimeFormat('en', {
        timeZone,
        hourCycle: 'h23',
        year: 'numeric',
        month: '2-digit',
        day: '2-digit',
        hour: '2-digit',
        minute: '2-digit',
      }),
    );
  const p = Object.fromEntries(
    walls
      .get(timeZone)!
      .formatToParts(at)
      .map(({ type, value }) => [type, value]),
  );
  return `${p.year}-${p.month}-${p.day}T${p.hour}:${p.minute}`;
}

export interface WallTimeRange {
  starts: string;
  ends: string;
}

/**
 * startingAt moves a range to a new start and preserves its duration. It leaves the end unchanged if the
 * range is invalid, as happens while a year is partly typed.
 */
export function startingAt({ starts, ends }: WallTimeRange, next: string): WallTimeRange {
  const read = (time: string) => Date.parse(`${time}Z`);
  const end = new Date(read(next) + read(ends) - read(starts));
  return {
    starts: next,
    ends: read(ends) > read(starts) && end.getUTCFullYear() <= 9999 ? end.toISOString().slice(0, 16) : ends,
  };
}

interface TimeRange {
  starts_at?: number;
  ends_at?: number;
  zone?: string;
}

/** dayOf formats a date with its weekday. It includes the year if the date is more than 6 months away. */
export function dayOf(at: number, timeZone = ownZone()): string {
  const year = Math.abs(at - serverNow()) > 183 * day ? 'numeric' : undefined;
  return cachedFormatter(at, `meetup ${timeZone} ${year}`, {
    timeZone,
    weekday: 'short',
    day: 'numeric',
    month: 'short',
    year,
  });
}

const clock = (at: number, timeZone: string) =>
  cachedFormatter(at, `clock ${timeZone}`, { timeZone, hour: '2-digit', minute: '2-digit' });

export const formatStart = (at: number, zone = ownZone()) => `${dayOf(at, zone)}, ${clock(at, zone)}`;

/** formatRange formats a start and end time. If `dated` is false, it omits the start date. */
export function formatRange({ starts_at = 0, ends_at = 0 }: TimeRange, zone = ownZone(), dated = true): string {
  const oneDay = wallTime(starts_at, zone).slice(0, 10) === wallTime(ends_at, zone).slice(0, 10);
  return `${(dated ? formatStart : clock)(starts_at, zone)} – ${(oneDay ? clock : formatStart)(ends_at, zone)}`;
}

/**
 * formatRangeInZone formats the range in the meetup's time zone. It returns undefined if the zone is
 * unknown or the times match the user's local times.
 */
export function formatRangeInZone(g: TimeRange, own = ownZone()): string | undefined {
  const { starts_at = 0, ends_at = 0, zone = 'UTC' } = g;
  if (!isKnownZone(zone) || [starts_at, ends_at].every((at) => wallTime(at, zone) === wallTime(at, own)))
    return undefined;
  return formatRange(g, zone, wallTime(starts_at, zone).slice(0, 10) !== wallTime(starts_at, own).slice(0, 10));
}

export function zoneName(timeZone = 'UTC', at = serverNow()): string {
  if (timeZone === 'UTC' || !isKnownZone(timeZone)) return timeZone;
  return new Intl.DateTimeFormat(locale(), { timeZone, timeZoneName: 'longGeneric' })
    .formatToParts(at)
    .find((p) => p.type === 'timeZoneName')!.value;
}

/** formatTimeUntil formats a duration as a relative time, such as "in 13 hours". */
export function formatTimeUntil(ms: number): string {
  if (ms < hour - minute) return new Intl.RelativeTimeFormat(locale()).format(Math.ceil(ms / minute), 'minute');
  const midnight = (after: number) => new Date(serverNow() + after).setHours(0, 0, 0, 0);
  return formatRelative((ms < day ? ms : Math.max(day, midnight(ms) - midnight(0))) / 1000);
}
