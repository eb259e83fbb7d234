// Remembers visited places so the device always reports the same cell for the same place. Without this,
// location noise near a cell border would flip the reported cell, and an observer could use the flips to
// pinpoint the user's home. This is a port of geo/stays.go and shares its test vectors.

import type { Fix, Stay, Stays } from '../../store/nearby.ts';
import { cellToParent, getResolution, greatCircleDistance, latLngToCell } from 'h3-js';

const finest = 8;
const coarsest = 5;

/** samePlace is the maximum distance, in meters, at which two accurate fixes are treated as the same place. */
const samePlace = 250;
/** farOff is a fix's maximum assumed error, as a multiple of its reported accuracy. */
const farOff = 3;
/**
 * mostKept is the maximum distance, in meters, at which an accurate fix reuses the cell of an earlier
 * inaccurate fix.
 */
const mostKept = 1000;
/**
 * sameVisit is the longest gap between two fixes of one visit, in ms. During a visit, a less accurate fix
 * doesn't change the reported cell.
 */
const sameVisit = 3_600_000;
/** leastStay is how long the device must remain at a place before the place is remembered, in ms. */
const leastStay = 5 * 60_000;
/** maxStays limits the number of remembered places. The least recently visited are evicted first. */
const maxStays = 200;
/** stayTtl is how long a place is remembered after the last visit, in ms. */
const stayTtl = 90 * 86_400_000;

/** sameMark is the distance, in meters, within which a new private place is ignored as a duplicate. */
const sameMark = 50;

/**
 * insideMetres maps an H3 resolution to half the width of its smallest cell. A fix with a larger accuracy
 * radius uses a coarser resolution.
 */
const insideMetres: Record<number, number> = { 6: 2500, 7: 950, 8: 350 };

/** cellFor returns the cell to report for a fix, and the updated stays to store. */
export function cellFor(stays: Stays, fix: Fix): [cell: string, next: Stays] {
  let res = finest;
  while (res > coarsest && fix.accuracy > insideMetres[res]!) res--;
  const known = (stays.known ?? []).filter((k) => fix.at - k.at <= stayTtl);
  const last = known.at(-1);
  const still = last && Math.abs(fix.at - last.at) <= sameVisit ? last : undefined;
  const place = placeOf(known, still, fix);
  let here = place ?? { ...fix, cell: newCell(known, fix, res), fixes: 0 };
  if (place && place === still && stays.said) res = Math.max(res, getResolution(stays.said));
  if (place && (place.fixes > 0 || fix.at - place.at >= leastStay))
    here = { ...place, at: fix.at, fixes: place.fixes + 1 };
  const next = [...known.filter((k) => k !== place && k.fixes > 0), here];
  const said = within(here.cell, res);
  return [said, { known: here.fixes > 0 ? next.slice(-maxStays) : next, said }];
}

/**
 * isPrivate reports whether a fix could be at a private place. The match radius grows with the inaccuracy
 * of both the fix and the place.
 */
export const isPrivate = (places: readonly Fix[], fix: Fix) =>
  places.some((place) => metres(place, fix) <= reach(place.accuracy, fix.accuracy));

/** withPrivate returns `places` with the fix appended, unless the fix duplicates an existing place. */
export const withPrivate = (places: readonly Fix[], fix: Fix) =>
  places.some((place) => metres(place, fix) <= sameMark) ? places : [...places, fix];

/**
 * placeOf returns the known place that matches a fix, if any. An inaccurate fix prefers the place of the
 * current visit (`still`). Otherwise, closer and more often visited places win. Places that are much less
 * accurate than the fix are skipped.
 */
function placeOf(known: readonly Stay[], still: Stay | undefined, fix: Fix): Stay | undefined {
  let found: Stay | undefined;
  let min = Infinity;
  for (const k of known) {
    const distance = metres(k, fix);
    if (distance > reach(k.accuracy, fix.accuracy) || reach(k.accuracy) > 2 * reach(fix.accuracy)) continue;
    const score = distance / (k.fixes + 1);
    if (score <= min || (reach(fix.accuracy) > samePlace && k === still)) [found, min] = [k, score];
  }
  return found;
}

/**
 * newCell returns the cell for a new place. Coarse cells are derived as parents of the finest cell. If an
 * earlier, less accurate fix nearby was assigned a cell that doesn't contain the new one, the earlier cell
 * is reused.
 */
function newCell(known: readonly Stay[], fix: Fix, res: number): string {
  const cell = within(latLngToCell(fix.lat, fix.lng, finest), res);
  const kept = known.filter(
    (k) =>
      metres(k, fix) <= Math.min(reach(k.accuracy, fix.accuracy), mostKept) &&
      within(cell, getResolution(k.cell)) !== k.cell,
  );
  return kept.at(-1)?.cell ?? cell;
}

/** within returns the cell's ancestor at resolution `res`, or the cell itself if it is already that coarse. */
const within = (cell: string, res: number) => (res < getResolution(cell) ? cellToParent(cell, res) : cell);

/**
 * reach returns the maximum distance, in meters, between two fixes of the same place with accuracies `a`
 * and `b`.
 */
const reach = (a: number, b = 0) => Math.max(samePlace, farOff * Math.hypot(a, b));

const metres = (a: Fix, b: Fix) => greatCircleDistance([a.lat, a.lng], [b.lat, b.lng], 'm');
