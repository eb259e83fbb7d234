// Matches names in the client's own lists. The server folds the same spellings in actors/text/fold.go.

import { signal } from '@preact/signals';

/**
 * Letters that fold to the same index in baseLetters: small kana, Arabic-script variants of alef, kaf, yeh
 * and heh, Hebrew and Greek final forms, and Latin letters that NFKD does not decompose.
 */
const variants =
  'ぁぃぅぇぉっゃゅょゎゕゖ\u0671\u06a9\u06aa\u0649\u06cc\u06d2\u0629\u06be\u06c1\u06c3\u06d5\u05da\u05dd\u05df\u05e3\u05e5ςıłøđ';
const baseLetters =
  'あいうえおつやゆよわかけ\u0627\u0643\u0643\u064a\u064a\u064a\u0647\u0647\u0647\u0647\u0647\u05db\u05de\u05e0\u05e4\u05e6σilod';

/** foldText removes differences of case, width, accents, vowel marks, kana, letter variants and digit scripts. */
export const foldText = (text: string) =>
  text
    .normalize('NFKD')
    .toLowerCase()
    .replaceAll('ß', 'ss')
    .replace(/(?=\p{Mn})[\u0300-\u08ff]|[\u0640\p{Default_Ignorable_Code_Point}]/gu, '')
    .replace(/[ァ-ヶ]/g, (kana) => String.fromCharCode(kana.charCodeAt(0) - 0x60))
    .replace(/\p{Nd}/gu, asciiDigit)
    .replace(/[^ -~]/g, (c) => baseLetters[variants.indexOf(c)] ?? c);

/** asciiDigit relies on Unicode encoding digits in runs from 0 to 9. */
function asciiDigit(digit: string): string {
  let value = 0;
  while (/\p{Nd}/u.test(String.fromCodePoint(digit.codePointAt(0)! - value - 1))) value++;
  return `${value % 10}`;
}

const han = /\p{sc=Han}/gu;

/**
 * Maps traditional to simplified Chinese. The table is large, so it loads on the first Chinese query, and
 * the signal then rerenders the lists.
 */
const simplified = signal<Record<string, string>>({});
let loading: Promise<void> | undefined;

async function loadSimplified() {
  const pairs = (await import('./hanzi.txt?raw')).default.match(/../gu)!;
  simplified.value = Object.fromEntries(pairs.map((pair) => [...pair]));
}

/**
 * foldHan converts traditional Chinese to simplified. Do not cache the result, because it changes once the
 * table loads.
 */
export const foldHan = (text: string) => text.replace(han, (c) => simplified.value[c] ?? c);

export const foldName = (name: string) => foldHan(foldText(name));

/** wordsOf returns the folded words of a query. */
export function wordsOf(query: string): string[] {
  if (!loading && query.match(han)) loading = loadSimplified().catch(() => {}); // Without the table, the exact spelling still matches.
  return foldName(query)
    .split(/[\s@]+/)
    .filter(Boolean);
}

export const hasAll = (name: string, words: readonly string[]) => words.every((word) => foldName(name).includes(word));

/** debounceMs is the delay between the last keystroke and a search request. */
export const debounceMs = 250;
