/**
 * parseTags splits input into lowercase tags at commas, at semicolons, and before words that start with #.
 * It doesn't split "C#".
 */
export const parseTags = (typed: string): string[] =>
  typed
    .split(/[,;，；、]|\s(?=[#＃])/)
    .map((one) =>
      one
        .replace(/^[#＃\s]+/, '')
        .trim()
        .toLowerCase(),
    )
    .filter(Boolean);
