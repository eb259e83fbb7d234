/** parseTags splits what somebody has typed: at commas and semicolons, and where a word begins with #. "C#" stays whole. */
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
