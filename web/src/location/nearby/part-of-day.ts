// The server records an encounter's time only as a "part": a 6-hour period aligned to midnight UTC.

const hour = 3_600_000;
const times = ['night', 'morning', 'afternoon', 'evening'] as const;

/**
 * partOfDay returns the local day and time of day at the midpoint of a 6-hour part. The day is a weekday
 * name for the last 6 days, and a date before that.
 */
export function partOfDay(part: number, now: number, locale: string) {
  const middle = new Date((part * 6 + 3) * hour);
  const options: Intl.DateTimeFormatOptions =
    now - middle.getTime() < 6 * 24 * hour ? { weekday: 'long' } : { day: 'numeric', month: 'long' };
  return {
    day: middle.toLocaleDateString(locale, options),
    time: times[Math.floor(middle.getHours() / 6)]!,
  };
}
