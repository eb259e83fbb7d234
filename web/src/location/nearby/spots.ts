// Fetches, sorts and lays out nearby places. The server lists places by district, and distances are
// computed on the client.

import type { AroundPlacesResponse, DiscoveryItem, DiscoverResponse, Place } from '@kith/sdk/types';
import type { Viewport } from '../map/view.tsx';
import { distanceMetres, type Point } from '../../ui/geo.ts';

export type { Point };

/**
 * A Spot is a place, tribe or meetup on the map. Tribes and meetups have no exact point, so they are
 * positioned at the center of their area.
 */
export interface Spot extends Place {
  within?: number; // The radius of the area, in km. Unset for exact points.
  seq?: number; // The seq of the meetup's post. Unset for other spots.
  starts_at?: number;
}

export const keyOf = (p: Spot) => `${p.conversation_id} ${p.seq ?? 0}`;

export interface Spots {
  places: readonly Spot[]; // Sorted by distance, nearest first.
  more: boolean;
}

/**
 * fetchPlaces fetches up to `pages` pages from each district. It deduplicates places, which can appear
 * twice if they move or gain members between requests.
 */
export async function fetchPlaces(
  from: Point,
  districts: readonly number[],
  pages: number,
  ask: (district: number, cursor: string) => Promise<AroundPlacesResponse>,
): Promise<Spots> {
  const found = new Map<number, Place>();
  const cursors = await Promise.all(
    districts.map(async (district) => {
      let [cursor, left] = ['', pages];
      do {
        const page = await ask(district, cursor);
        for (const p of page.places ?? []) found.set(p.conversation_id!, p);
        cursor = page.cursor ?? '';
      } while (cursor && --left > 0);
      return cursor;
    }),
  );
  return mergeSpots(from, [{ places: [...found.values()], more: cursors.some(Boolean) }]);
}

/** The distance from an area's center to its edge, in km, by H3 resolution. */
const radii: Record<string, number> = { 6: 3.2, 8: 0.45 };

/** fetchListings fetches up to `pages` pages of tribes or meetups and converts them to spots. */
export async function fetchListings(
  pages: number,
  middleOf: (area: string) => Point,
  ask: (cursor: string) => Promise<DiscoverResponse>,
): Promise<Spots> {
  const found: DiscoveryItem[] = [];
  let cursor = '';
  do {
    const page = await ask(cursor);
    found.push(...(page.found ?? []));
    cursor = page.cursor ?? '';
  } while (cursor && --pages > 0);
  const places = found.flatMap(({ conversation_id, seq, name, members, area, meetup }): Spot[] =>
    area
      ? [
          {
            conversation_id,
            type: 'TRIBE',
            seq,
            name,
            members,
            starts_at: meetup?.starts_at,
            ...middleOf(area),
            within: radii[area[1]!],
          },
        ]
      : [],
  );
  return { places, more: Boolean(cursor) };
}

/** mergeSpots merges lists of spots, removes duplicates, and sorts by distance. */
export function mergeSpots(from: Point, all: readonly Spots[]): Spots {
  const places = [...new Map(all.flatMap((some) => some.places).map((p) => [keyOf(p), p])).values()];
  places.sort(
    (a, b) =>
      distanceKm(from, a) - distanceKm(from, b) ||
      (a.starts_at ?? 0) - (b.starts_at ?? 0) ||
      a.conversation_id! - b.conversation_id!,
  );
  return { places, more: all.some((some) => some.more) };
}

export const distanceKm = (from: Point, to: Point) => distanceMetres(from, to) / 1000;

/** A Box is a rectangle on the map, in px relative to the center. */
export type Box = readonly [left: number, top: number, right: number, bottom: number];
export interface Pin {
  place: Spot;
  x: number;
  y: number;
  named: boolean;
}

/** The widths of a pin and its label, in px. */
const size = { pin: 36, name: 150 };

/**
 * aside lists the offsets, in px, to try when a pin overlaps another, smallest first. Horizontal offsets
 * leave room for a label between pins.
 */
const aside = [0, 1, -1, 2, -2]
  .flatMap((row) => [0, -1, 1].map((i) => [i * (size.pin + size.name + 4), row * (size.pin + 4)] as const))
  .sort((a, b) => Math.hypot(...a) - Math.hypot(...b));

/**
 * layoutPins positions pins without overlap, and omits any that don't fit. Exact points take priority,
 * then places with more members. A pin for an area may shift within that area. Labels also avoid
 * `covered`.
 */
export function layoutPins(
  places: readonly Spot[],
  { size: [width, height], perKm, project }: Viewport,
  covered: readonly Box[],
): Pin[] {
  const taken: Box[] = [];
  const apart = (a: Box, b: Box) => a[2] <= b[0] || b[2] <= a[0] || a[3] <= b[1] || b[3] <= a[1];
  const take = (b: Box) =>
    b[0] > -width / 2 &&
    b[1] > -height / 2 &&
    b[2] < width / 2 &&
    b[3] < height / 2 &&
    taken.every((other) => apart(b, other)) &&
    taken.push(b) > 0;
  const r = size.pin / 2;
  const shown = [...places]
    .sort((a, b) => (a.within ?? 0) - (b.within ?? 0) || (b.members ?? 0) - (a.members ?? 0))
    .flatMap((place) => {
      const [x, y] = project(place);
      const free = aside.find(
        ([dx, dy]) =>
          Math.hypot(dx, dy) <= (place.within ?? 0) * perKm && take([x + dx - r, y + dy - r, x + dx + r, y + dy + r]),
      );
      return free ? [{ place, x: x + free[0], y: y + free[1] }] : [];
    });
  taken.push(...covered);
  return shown.map((pin) => ({ ...pin, named: take([pin.x + r, pin.y - r, pin.x + r + size.name, pin.y + r]) }));
}
