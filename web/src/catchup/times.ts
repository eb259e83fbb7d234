// Finds the times that a text names, in English, Russian and Chinese.

export interface ParsedTime {
  at: number;
  words: string;
  exact: boolean;
}

/** Only the beginning of a text is read, and only so many times are offered. */
const mostChars = 1000;
const mostTimes = 2;
/** A day without an hour means its morning. */
const morning = 9;
const year = 366 * 86_400_000;

/** The parser goes by the script of the text, because people also read languages other than that of their page. */
const parserFor = (text: string) =>
  /\p{sc=Han}/u.test(text)
    ? import('chrono-node/zh')
    : /\p{sc=Cyrillic}/u.test(text)
      ? import('chrono-node/ru')
      : import('chrono-node/en');

/** parseTimes returns the times that are still ahead. "Tomorrow" counts from when the text was written, in the zone of this device. */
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
