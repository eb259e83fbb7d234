// Turns a lowercase phrase, such as the server's error message, into text that can stand alone.

export const capitalize = (text: string): string => text.replace(/^\p{Ll}/u, (letter) => letter.toUpperCase());

/** toSentence adds a capital and a full stop. If the text starts with one of `names` or an API field, that keeps its case. */
export function toSentence(text: string, names: readonly (string | undefined)[] = []): string {
  const startsWithName = /^\w+_/.test(text) || names.some((name) => name && text.startsWith(`${name} `));
  const fullStop = /\p{sc=Han}/u.test(text) ? '。' : '.';
  return (startsWithName ? text : capitalize(text)).replace(/[^.!?…。！？]$/u, `$&${fullStop}`);
}
