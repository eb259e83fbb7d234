// Suggested times for scheduled messages and reminders.

const hour = 3_600_000;

/** timePresets returns suggested times, rounded to the minute and at least 30 minutes away. */
export function timePresets(now: number): { when: 'inAnHour' | 'tonight' | 'tomorrow'; at: number }[] {
  const today = (hours: number, days = 0) => {
    const at = new Date(now);
    at.setDate(at.getDate() + days);
    return at.setHours(hours, 0, 0, 0);
  };
  const morning = new Date(now).getHours() < 5 ? today(9) : today(9, 1); // Before 5 a.m., suggest this morning.
  return [
    { when: 'inAnHour' as const, at: Math.ceil((now + hour) / 60_000) * 60_000 },
    { when: 'tonight' as const, at: today(20) },
    { when: 'tomorrow' as const, at: morning },
  ].filter((m) => m.at - now >= hour / 2);
}
