// Chooses the locales for formatting. Words such as month names follow the UI language. The order of a date, the
// clock and the separators in numbers follow the browser's locale, even if it has another language.

/** browserLocale returns the browser's locale, such as "de-CH". */
function browserLocale(): string {
  try {
    return new Intl.Locale(navigator.language).toString();
  } catch {
    return 'en-GB'; // Some Linux browsers report a POSIX name such as "C".
  }
}

/** writesMonthFirst reports whether a locale reads 3/4 as March 4. */
export function writesMonthFirst(locale = browserLocale()): boolean {
  const types = new Intl.DateTimeFormat(locale).formatToParts(0).map((part) => part.type);
  return types.indexOf('month') < types.indexOf('day');
}

interface WeekInfo {
  firstDay: number;
}

/** firstDayOfWeek returns 0 for Sunday. It returns Monday in a browser without week data. */
export function firstDayOfWeek(): number {
  const locale = new Intl.Locale(browserLocale()) as { getWeekInfo?: () => WeekInfo; weekInfo?: WeekInfo };
  return ((locale.getWeekInfo?.() ?? locale.weekInfo)?.firstDay ?? 1) % 7;
}

/** combineLocale returns a locale with the words of `language` and the conventions of `browser`. */
export function combineLocale(language: string, browser: string): string {
  const own = new Intl.Locale(browser);
  const { hourCycle } = new Intl.DateTimeFormat(browser, { hour: 'numeric' }).resolvedOptions();
  const options = { hourCycle: hourCycle === 'h11' ? 'h12' : hourCycle } as const;
  if (language === 'zh') return new Intl.Locale('zh', options).toString(); // A region could select Traditional Chinese.
  const regional = new Intl.Locale(language, { region: own.maximize().region }).toString();
  // Intl formats an unknown region, as in "en-FR", like the United States.
  const isMisordered = language === 'en' && writesMonthFirst(regional) && !writesMonthFirst(browser);
  return new Intl.Locale(isMisordered ? 'en-GB' : regional, options).toString();
}

const combined = new Map<string, string>();

/** localeFor returns the locale for dates, times and units in a UI language. */
export function localeFor(language: string): string {
  if (!combined.has(language)) combined.set(language, combineLocale(language, browserLocale()));
  return combined.get(language)!;
}

/** dateTimeFormat is like Intl.DateTimeFormat, but never pads the hour of a 12-hour clock, as in "02:05 PM". */
export function dateTimeFormat(locale: string, options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat {
  const unpadded = options.hour && new Intl.Locale(locale).hourCycle === 'h12';
  return new Intl.DateTimeFormat(locale, unpadded ? { ...options, hour: 'numeric' } : options);
}

/** formatDecimal formats a number with the browser's separators, and the Latin digits that the UI languages use. */
export const formatDecimal = (n: number, options?: Intl.NumberFormatOptions) =>
  options ? numberFormat(options).format(n) : (plainNumbers ??= numberFormat()).format(n);

let plainNumbers: Intl.NumberFormat | undefined;

const numberFormat = (options?: Intl.NumberFormatOptions) =>
  new Intl.NumberFormat(browserLocale(), { ...options, numberingSystem: 'latn' });

/** formatQuantity formats a number with a unit or currency: the words of `language`, and the browser's separators. */
export function formatQuantity(n: number, language: string, options: Intl.NumberFormatOptions): string {
  const separators = numberFormat().formatToParts(1_000_000.5);
  const isSeparator = (type: string) => type === 'group' || type === 'decimal';
  return new Intl.NumberFormat(localeFor(language), options)
    .formatToParts(n)
    .map(({ type, value }) => (isSeparator(type) && separators.find((part) => part.type === type)?.value) || value)
    .join('');
}
