// The server knows of a meeting only six hours, which begin at midnight in Greenwich.

const hour = 3_600_000;
const times = ['night', 'morning', 'afternoon', 'evening'] as const;

/** partOfDay names the middle of these hours where this device is. A day of the week would be ambiguous after a week. */
export function partOfDay(part: number, now: number, language: string) {
  const middle = new Date((part * 6 + 3) * hour);
  const options: Intl.DateTimeFormatOptions =
    now - middle.getTime() < 6 * 24 * hour ? { weekday: 'long' } : { day: 'numeric', month: 'long' };
  return {
    day: middle.toLocaleDateString(language === 'en' ? 'en-GB' : language, options),
    time: times[Math.floor(middle.getHours() / 6)]!,
  };
}
