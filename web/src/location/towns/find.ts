// Searches towns by name on the client, so the query never reaches the server. web/towns.mjs generates the
// list.

import type { Point } from '../../ui/geo.ts';
import { foldHan, foldText, wordsOf } from '../../i18n/search.ts';

/** NamedPoint is a point and its display name in the place picker. */
export interface NamedPoint extends Required<Point> {
  name: string;
  country?: string;
}

export interface Town extends Required<Point> {
  country: string;
  names: string[];
  keys: string[];
}

/** The maximum number of search results. */
const max = 6;

/**
 * keyOf normalizes a name and puts a space before each word, so a substring search matches only at the
 * start of a word.
 */
const keyOf = (name: string) =>
  ` ${foldText(name)
    .replace(/[^\p{L}\p{N}]+/gu, ' ')
    .trim()}`;

export const parseTowns = (list: string): Town[] =>
  list
    .trim()
    .split('\n')
    .map((line) => {
      const [country = '', latitude, longitude, ...names] = line.split('\t');
      return { country, latitude: Number(latitude), longitude: Number(longitude), names, keys: names.map(keyOf) };
    });

/**
 * find returns the towns that match a query: exact matches first, then towns with a word that starts with
 * the query, largest first.
 */
export function find(towns: readonly Town[], typed: string): NamedPoint[] {
  // Strip the suffix 市 ("city"), which most stored names omit.
  const query = keyOf(wordsOf(typed).join(' ')).replace(/(?<=\p{Script=Han}{2})市$/u, '');
  if (!query.trim()) return [];
  return towns
    .flatMap(({ names, keys: stored, ...town }) => {
      const keys = stored.map(foldHan);
      const whole = keys.indexOf(query);
      const name = names[whole < 0 ? keys.findIndex((key) => key.includes(query)) : whole];
      return name ? [{ town: { ...town, name }, late: Number(whole < 0) }] : [];
    })
    .sort((a, b) => a.late - b.late)
    .slice(0, max)
    .map(({ town }) => town);
}
