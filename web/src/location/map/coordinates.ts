// Parses and formats coordinates that a user types.

import type { Point } from '../../ui/geo.ts';

/**
 * parsePoint parses coordinates such as "48.861, 2.336", with decimal points or commas. It returns
 * undefined for invalid input.
 */
export function parsePoint(text: string): Required<Point> | undefined {
  const numbers = /^(-?\d+(?:\.\d+)?)\s*[,;\s]\s*(-?\d+(?:\.\d+)?)$|^(-?\d+,\d+)\s*[,;]?\s+(-?\d+,\d+)$/.exec(
    text.normalize('NFKC').replaceAll('−', '-').trim(),
  );
  const [latitude = NaN, longitude = NaN] =
    numbers
      ?.slice(1)
      .filter(Boolean)
      .map((n) => Number(n.replace(',', '.'))) ?? [];
  const half = /^-?\d+,\d+$/.test(text.trim()); // "48,86" is one number with a decimal comma, not a pair.
  return !half && Math.abs(latitude) <= 90 && Math.abs(longitude) <= 180 && (latitude || longitude)
    ? { latitude, longitude }
    : undefined;
}

export const formatPoint = ({ latitude = 0, longitude = 0 }: Point) =>
  [latitude, longitude].map((n) => Number(n.toFixed(5))).join(', ');
