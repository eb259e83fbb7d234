// Extracts names and phone numbers from vCard files of any version.

import type { PhoneContact } from '@kith/sdk/types';
import { compactNumber } from '../../i18n/digits.ts';

/** A Card is an address book entry. Its numbers are not normalized. */
export interface Card {
  first: string;
  last: string;
  numbers: string[];
}

/** The maximum number of entries to parse, which matches the server's per-user limit. */
export const maxCards = 5000;

/**
 * parseVCards returns the entries that have a phone number. It ignores all fields except names and
 * numbers.
 */
export function parseVCards(file: string): Card[] {
  const cards: Card[] = [];
  let card: (Card & { whole: string }) | undefined;
  for (const line of linesOf(file)) {
    if (cards.length === maxCards) break;
    const colon = line.indexOf(':');
    const [name = '', ...settings] = line
      .slice(0, colon)
      .toUpperCase()
      .replace(/^[^.;]*\./, '')
      .split(';');
    const value = () => wordsOf(line.slice(colon + 1), settings);
    if (name === 'BEGIN') card = { first: '', last: '', numbers: [], whole: '' };
    else if (!card) continue;
    else if (name === 'N')
      [card.last = '', card.first = ''] = value()
        .split(/(?<!\\);/)
        .map(cleanName);
    else if (name === 'FN') card.whole = cleanName(value());
    else if (name === 'TEL') card.numbers.push(cleanName(value()).replace(/^tel:/i, ''));
    else if (name === 'END') {
      const { first, last, numbers, whole } = card;
      if (numbers.length) cards.push({ first: first || last ? first : whole, last, numbers });
      card = undefined;
    }
  }
  return cards;
}

/** linesOf splits a file into lines, joining folded lines and quoted-printable soft breaks. */
const linesOf = (file: string) =>
  file
    .replace(/\r\n?/g, '\n')
    .replace(/=\n(?=[^\n]*=[0-9A-F]{2})/g, '')
    .replace(/\n[ \t]/g, '')
    .split('\n');

/** wordsOf decodes a quoted-printable value, as exported by older phones. For example, =C3=BC becomes ü. */
function wordsOf(value: string, settings: string[]): string {
  if (!settings.some((s) => s.endsWith('QUOTED-PRINTABLE'))) return value;
  try {
    return decodeURIComponent(value.replaceAll('%', '%25').replace(/=([0-9A-F]{2})/gi, '%$1'));
  } catch {
    return value;
  }
}

/** The maximum name length that every server accepts, in characters. */
const longest = 64;

/** cleanName unescapes a name, replaces control characters, and truncates it to the server's limit. */
export const cleanName = (value: string) =>
  [
    ...value
      .replace(/\\n/gi, ' ')
      .replace(/\\(.)/g, '$1')
      .replace(/\p{Cc}/gu, ' ')
      .trim(),
  ]
    .slice(0, longest)
    .join('')
    .trim();

/** A Book is the input of Contacts.Import, with counts of the numbers that were left out. */
export interface Book {
  contacts: PhoneContact[];
  callingCode: number;
  /** Numbers that need a calling code. */
  without: number;
  /** Short codes, and entries that are not numbers. */
  unreadable: number;
}

/** bookOf selects the numbers to upload. prefix is the calling code as typed; the server applies its numbering plan. */
export function bookOf(cards: readonly Card[], prefix: string): Book {
  const callingCode = Number(/[1-9]\d{0,3}/.exec(compactNumber(prefix))?.[0] ?? 0);
  const book: Book = { contacts: [], callingCode, without: 0, unreadable: 0 };
  const known = new Set<string>();
  for (const { first, last, numbers } of cards) {
    for (const written of numbers) {
      // Without a country, assume the most common international prefix.
      const number = callingCode ? compactNumber(written) : compactNumber(written).replace(/^00/, '+');
      if (!/^(\+[1-9])?\d{4,20}$/.test(number)) book.unreadable++;
      else if (!callingCode && !number.startsWith('+')) book.without++;
      else if (!known.has(number)) {
        known.add(number);
        book.contacts.push({ phone_number: number, first_name: first || (last ? '' : number), last_name: last });
      }
    }
  }
  return book;
}
