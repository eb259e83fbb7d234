// How names are compared when somebody looks for one.

/** foldText is a text without capitals and accents, which people leave out when they search. */
export const foldText = (text: string) =>
  text
    .toLowerCase()
    .normalize('NFD')
    .replace(/[\u0300-\u036f]/g, '');

export const wordsOf = (sought: string) =>
  foldText(sought)
    .split(/[\s@]+/)
    .filter(Boolean);
export const hasAll = (name: string, words: readonly string[]) => words.every((word) => foldText(name).includes(word));

/** debounceMs is how long somebody stops typing before the server is asked, in ms. */
export const debounceMs = 250;
