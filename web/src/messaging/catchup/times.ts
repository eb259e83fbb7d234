// Extracts dates and times from English, Russian and Chinese text.

import { writesMonthFirst } from '../../i18n/locale.ts';

export interface ParsedTime {
  at: number;
  words: string;
  exact: boolean;
}

/** Limits on the characters parsed and the times suggested. */
const mostChars = 1000;
const mostTimes = 2;
/** The default hour for a date without a time. */
const morning = 9;
const year = 366 * 86_400_000;

/** parserFor selects a parser by the text's script, because a message may not be in the UI language. */
const parserFor = (text: string) =>
  /\p{sc=Han}/u.test(text)
    ? import('chrono-node/zh')
    : /\p{sc=Cyrillic}/u.test(text)
      ? import('chrono-node/ru')
      : import('chrono-node/en').then(({ casual, GB }) => ({ casual: writesMonthFirst() ? casual : GB }));

/**
 * parseTimes returns the future times mentioned in `text`. Relative dates such as "tomorrow" are resolved
 * against `written`, in the device's time zone. All times are Unix milliseconds.
 */
export async function parseTimes(text: string, written: number, now: number): Promise<ParsedTime[]> {
  const { casual } = await parserFor(text);
  const all = casual
    .parse(text.slice(0, mostChars).replace(/\S+:\/\/\S+/g, ' '), new Date(written), { forwardDate: true })
    .map(({ start, text: words }) => {
      const exact = start.isCertain('hour');
      const vague = !exact && !/morning|noon|evening|night|утр|вечер|ноч|полд|[早午晚]/i.test(words);
      return {
        at: vague ? start.date().setHours(morning, 0, 0, 0) : start.date().setSeconds(0, 0),
        words: words.trim(),
        exact,
      };
    });
  return all
    .filter(({ at }, i) => at > now && at < now + year && all.findIndex((other) => other.at === at) === i)
    .slice(0, mostTimes);
}
