import { language } from './index.ts';

/** countries returns [code, localized name] for every country that the browser knows, sorted by name. */
export function countries() {
  const names = new Intl.DisplayNames(language.value, { type: 'region', fallback: 'none' });
  const letters = [...'ABCDEFGHIJKLMNOPQRSTUVWXYZ'];
  return letters
    .flatMap((a) => letters.map((b) => a + b))
    .filter(
      (code) =>
        names.of(code) && new Intl.Locale(`und-${code}`).region === code && !/^(EU|EZ|UN|QO|X[AB]|ZZ)$/.test(code),
    ) // Exclude obsolete codes and groupings such as the EU.
    .map((code) => [code, names.of(code)!] as const)
    .sort((a, b) => a[1].localeCompare(b[1], language.value));
}
