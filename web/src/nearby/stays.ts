// What a device remembers, so that it says the same cell each time that its user is at the same place.
// Fixes wobble: near a border their cell flips, and whoever counts that finds the home. This is the
// rule of geo/stays.go, and is tested with its vectors.

import { cellToParent, getResolution, greatCircleDistance, latLngToCell } from 'h3-js';

/** A Fix is where the browser says that it is: in degrees, metres and Unix milliseconds. */
export interface Fix {
  lat: number;
  lng: number;
  accuracy: number;
  at: number;
}

/**
 * A Stay is a place, by its first fix and the time of its last one. `fixes` counts those since the device has been there
 * for leastStay. While it is 0, `at` is that of the first fix, and the next place makes the device forget this one.
 */
interface Stay extends Fix {
  cell: string;
  fixes: number;
}

export interface Stays {
  known?: readonly Stay[]; // The one that was visited last comes last.
  said?: string; // For the last fix.
}

const finest = 8;
const coarsest = 5;

/** samePlace is the distance in metres within which two exact fixes are of one place. */
const samePlace = 250;
/** farOff is how many times its accuracy a fix may be off. */
const farOff = 3;
/** mostKept is the distance in metres up to which an exact fix keeps to the cell of a rough one. */
const mostKept = 1000;
/** sameVisit is how long after the last fix a rough one changes nothing, in ms. */
const sameVisit = 3_600_000;
/** leastStay is how long a device has to be at a place to remember it, in ms. */
const leastStay = 5 * 60_000;
/** maxStays bounds the places. Those that were not seen for longest go first. */
const maxStays = 200;
/** stayTtl is how long a place is remembered without a visit, in ms. */
const stayTtl = 90 * 86_400_000;

/** sameMark is the distance in metres within which a second private place would add nothing. */
const sameMark = 50;

/** insideMetres is half the width of the smallest cell of a resolution. A fix that is less exact needs a coarser one. */
const insideMetres: Record<number, number> = { 6: 2500, 7: 950, 8: 350 };

/** cellFor returns the cell to tell the server, and what to remember from now on. */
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

/** isPrivate says whether a fix can be at one of the private places. So a rough fix, or a rough place, reaches further. */
export const isPrivate = (places: readonly Fix[], fix: Fix) =>
  places.some((place) => metres(place, fix) <= reach(place.accuracy, fix.accuracy));

/** withPrivate returns the private places with that of a fix. */
export const withPrivate = (places: readonly Fix[], fix: Fix) =>
  places.some((place) => metres(place, fix) <= sameMark) ? places : [...places, fix];

/**
 * placeOf returns the place at which a fix is. A rough fix stays where the last one was, if it can. Otherwise near places
 * and those with many fixes come first. A place does not count if the fix knows much better.
 */
function placeOf(known: readonly Stay[], still: Stay | undefined, fix: Fix): Stay | undefined {
  let found: Stay | undefined;
  let least = Infinity;
  for (const k of known) {
    const distance = metres(k, fix);
    if (distance > reach(k.accuracy, fix.accuracy) || reach(k.accuracy) > 2 * reach(fix.accuracy)) continue;
    const score = distance / (k.fixes + 1);
    if (score <= least || (reach(fix.accuracy) > samePlace && k === still)) [found, least] = [k, score];
  }
  return found;
}

/**
 * newCell returns the cell of a new place. A coarse one is the parent of the fine one. If a rougher fix has named a cell
 * here, it is a part of that cell, or else that cell itself.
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

/** within returns the cell of a resolution that contains a cell, or the cell itself if that is no finer. */
const within = (cell: string, res: number) => (res < getResolution(cell) ? cellToParent(cell, res) : cell);

/** reach returns how many metres apart two fixes of one place can be, by their accuracies. */
const reach = (a: number, b = 0) => Math.max(samePlace, farOff * Math.hypot(a, b));

const metres = (a: Fix, b: Fix) => greatCircleDistance([a.lat, a.lng], [b.lat, b.lng], 'm');
