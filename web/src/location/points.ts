// Points: when one is worth sending, and how it is written.

import type { LivePoint } from '../api/types.gen.ts';
import { metres } from '../ui/geo.ts';

/** A Said is what a device has sent last, and when, in Unix milliseconds. */
export interface Said {
  point: LivePoint;
  at: number;
}

/** A point is sent after `soonest` ms if it is `apart` m from the last, and else after `latest`. The server drops one within `pace`. */
export const rule = { pace: 5500, soonest: 10_000, apart: 10, latest: 60_000 };

export function due(last: Said | undefined, next: Said): boolean {
  if (!last || next.at < last.at) return true;
  const passed = next.at - last.at;
  return passed >= (metres(last.point, next.point) >= rule.apart ? rule.soonest : rule.latest);
}

/** written is a point as map apps read it. Five digits are a metre. */
export const written = ({ latitude = 0, longitude = 0 }: LivePoint) =>
  `${latitude.toFixed(5)}, ${longitude.toFixed(5)}`;

/** A point that is off by at most `metres` counts as exact, and a map shows it at `zoom`. */
const exact = { metres: 50, zoom: 17 };

export const isRough = ({ accuracy_m = 0 }: LivePoint) => accuracy_m > exact.metres;

/** zoomFor is a step further out for each doubling of what a point may be off. */
export const zoomFor = ({ accuracy_m = 0 }: LivePoint) =>
  Math.max(0, exact.zoom - Math.floor(Math.log2(Math.max(1, accuracy_m / exact.metres))));
