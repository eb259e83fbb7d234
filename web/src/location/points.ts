// Points: when one is worth sending, and how it is written.

import type { LivePoint } from '../api/types.gen.ts';
import { distanceMetres } from '../ui/geo.ts';

/** SentPoint is what a device has sent last, and when, in Unix milliseconds. */
export interface SentPoint {
  point: LivePoint;
  at: number;
}

/** A point is sent after `soonest` ms if it is `apart` m from the last, and else after `latest`. The server drops one within `pace`. */
export const sendPolicy = { pace: 5500, soonest: 10_000, apart: 10, latest: 60_000 };

export function isDue(last: SentPoint | undefined, next: SentPoint): boolean {
  if (!last || next.at < last.at) return true;
  const passed = next.at - last.at;
  return (
    passed >= (distanceMetres(last.point, next.point) >= sendPolicy.apart ? sendPolicy.soonest : sendPolicy.latest)
  );
}

/** formatPoint is a point as map apps read it. Five digits are a metre. */
export const formatPoint = ({ latitude = 0, longitude = 0 }: LivePoint) =>
  `${latitude.toFixed(5)}, ${longitude.toFixed(5)}`;

/** A point that is off by at most `metres` counts as exact, and a map shows it at `zoom`. */
const exact = { metres: 50, zoom: 17 };

export const isRough = ({ accuracy_m = 0 }: LivePoint) => accuracy_m > exact.metres;

/** zoomFor is a step further out for each doubling of what a point may be off. */
export const zoomFor = ({ accuracy_m = 0 }: LivePoint) =>
  Math.max(0, exact.zoom - Math.floor(Math.log2(Math.max(1, accuracy_m / exact.metres))));
