// What a device remembers, so that it says the same cell each time that its user is at the same place.
// Fixes wobble: near a border their cell flips, and whoever counts that finds the home. This is the
// rule of geo/stays.go, and is tested with its vectors.

import { cellToParent, getResolution, greatCircleDistance, latLngToCell } from 'h3-js';

/** A Fix is where the browser says that it is: in degrees, metres and Unix milliseconds. */
export interface Fix { lat: number; lng: number; accuracy: number; at: number }

interface Stay extends Fix { cell: string }

export interface Stays {
  known?: readonly Stay[]; // The one that was visited last comes last.
  last?: Stay; // The first fix at a place that is not known yet.
}

const finest = 8;
const coarsest = 5;

/** samePlace is the distance in metres within which two fixes are of one place. */
const samePlace = 250;
/** leastStay is how long a device has to be at a place to remember it, in ms. */
const leastStay = 5 * 60_000;
/** maxStays bounds the places. Those that were not seen for longest go first. */
const maxStays = 200;
/** stayLife is how long a place is remembered without a visit, in ms. */
const stayLife = 90 * 86_400_000;

/** insideMetres is half the width of the smallest cell of a resolution. A fix that is less exact needs a coarser one. */
const insideMetres: Record<number, number> = { 6: 2500, 7: 950, 8: 350 };

/** cellFor returns the cell to tell the server, and what to remember from now on. */
export function cellFor(stays: Stays, fix: Fix): [cell: string, next: Stays] {
  let res = finest;
  while (res > coarsest && fix.accuracy > insideMetres[res]!) res--;
  let known = (stays.known ?? []).filter((k) => fix.at - k.at <= stayLife);
  const { last } = stays;
  const now = { ...fix, cell: latLngToCell(fix.lat, fix.lng, res) };
  const visited = nearest(known, fix);
  if (visited) {
    now.cell = res < getResolution(visited.cell) ? cellToParent(visited.cell, res) : visited.cell;
    known = [...known.filter((k) => k !== visited), { ...visited, at: fix.at }];
  }
  if (res < finest) return [now.cell, { known, last }]; // It is not exact enough to remember a place by.
  if (visited) return [now.cell, { known }];
  if (!last || metres(last, fix) > samePlace) return [now.cell, { known, last: now }];
  if (fix.at - last.at < leastStay) return [last.cell, { known, last }];
  return [last.cell, { known: [...known, { ...last, at: fix.at }].slice(-maxStays) }];
}

/** nearest returns the place at which a fix is. */
function nearest(known: readonly Stay[], fix: Fix): Stay | undefined {
  let found: Stay | undefined;
  let least = Math.max(samePlace, fix.accuracy);
  for (const k of known) {
    const distance = metres(k, fix);
    if (distance <= least) [found, least] = [k, distance];
  }
  return found;
}

const metres = (a: Fix, b: Fix) => greatCircleDistance([a.lat, a.lng], [b.lat, b.lng], 'm');
