// How names are compared when somebody looks for one.

/** plain is a text without capitals and accents, which people leave out when they search. */
export const plain = (text: string) =>
  text
    .toLowerCase()
    .normalize('NFD')
    .replace(/[\u0300-\u036f]/g, '');

export const wordsOf = (sought: string) =>
  plain(sought)
    .split(/[\s@]+/)
    .filter(Boolean);
export const hasAll = (name: string, words: readonly string[]) => words.every((word) => plain(name).includes(word));

/** pause is how long somebody stops typing before the server is asked, in ms. */
export const pause = 250;
