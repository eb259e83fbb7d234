// Places as this page sees them: the server lists districts, and only the page knows how far away a place is.

import type { AroundPlacesResponse, Place } from '../api/types.gen.ts';
import { metres, offset, type Point } from '../look/earth.ts';

export type { Point };

export interface Spots {
  places: readonly Place[]; // The nearest first.
  more: boolean;
}

/** gather asks for so many pages of each district. A place that moves or grows meanwhile may be in two. */
export async function gather(from: Point, districts: readonly number[], pages: number, ask: (district: number, cursor: string) => Promise<AroundPlacesResponse>): Promise<Spots> {
  const found = new Map<number, Place>();
  const cursors = await Promise.all(districts.map(async (district) => {
    let [cursor, left] = ['', pages];
    do {
      const page = await ask(district, cursor);
      for (const p of page.places ?? []) found.set(p.conversation_id!, p);
      cursor = page.cursor ?? '';
    } while (cursor && --left > 0);
    return cursor;
  }));
  return { places: [...found.values()].sort((a, b) => km(from, a) - km(from, b) || a.conversation_id! - b.conversation_id!), more: cursors.some(Boolean) };
}

/** seenFrom returns km to the east and to the south of a point. */
export const seenFrom = (middle: Point, p: Point) => offset(middle, p).map((m) => m / 1000) as [x: number, y: number];

export const km = (from: Point, to: Point) => metres(from, to) / 1000;

/** pointIn reads "48.861, 2.336" as maps copy it, also with decimal commas. */
export function pointIn(text: string): Required<Point> | undefined {
  const numbers = /^(-?\d+(?:\.\d+)?)\s*[,;\s]\s*(-?\d+(?:\.\d+)?)$|^(-?\d+,\d+)\s*[,;]?\s+(-?\d+,\d+)$/.exec(text.normalize('NFKC').replaceAll('−', '-').trim());
  const [latitude = NaN, longitude = NaN] = numbers?.slice(1).filter(Boolean).map((n) => Number(n.replace(',', '.'))) ?? [];
  const half = /^-?\d+,\d+$/.test(text.trim()); // "48,86" is one number.
  return !half && Math.abs(latitude) <= 90 && Math.abs(longitude) <= 180 && (latitude || longitude) ? { latitude, longitude } : undefined;
}

export const pointInWords = ({ latitude = 0, longitude = 0 }: Point) => [latitude, longitude].map((n) => Number(n.toFixed(5))).join(', ');

/** A Box is on the map, in px from its middle. */
export type Box = readonly [left: number, top: number, right: number, bottom: number];
export interface Pin { place: Place; x: number; y: number; named: boolean }

/** So large are a pin and the name beside it, in px. */
const size = { pin: 36, name: 150 };

/** pins lays places out so that none covers another, the larger ones first. Nothing is in the corners, and no name in the caption. */
export function pins(places: readonly Place[], middle: Point, perKm: number, [width, height]: readonly [number, number], corners: readonly Box[], caption?: Box): Pin[] {
  const taken = [...corners];
  const apart = (a: Box, b: Box) => a[2] <= b[0] || b[2] <= a[0] || a[3] <= b[1] || b[3] <= a[1];
  const take = (b: Box) => b[0] > -width / 2 && b[1] > -height / 2 && b[2] < width / 2 && b[3] < height / 2 && taken.every((other) => apart(b, other)) && taken.push(b) > 0;
  const r = size.pin / 2;
  const shown = [...places].sort((a, b) => (b.members ?? 0) - (a.members ?? 0)).flatMap((place) => {
    const [x, y] = seenFrom(middle, place).map((far) => Math.round(far * perKm)) as [number, number];
    return take([x - r, y - r, x + r, y + r]) ? [{ place, x, y }] : [];
  });
  if (caption) taken.push(caption);
  return shown.map((pin) => ({ ...pin, named: take([pin.x + r, pin.y - r, pin.x + r + size.name, pin.y + r]) }));
}
