// Throttling and formatting of location updates.

import type { LivePoint } from '@kith/sdk/types';
import { distanceMetres } from '../../ui/geo.ts';

/** SentPoint is a location update and the time it was sent, in Unix milliseconds. */
export interface SentPoint {
  point: LivePoint;
  at: number;
}

/**
 * sendPolicy throttles location updates. An update is due after `soonest` ms if the user has moved at
 * least `apart` meters, and after `latest` ms otherwise. The server drops updates that are less than
 * `pace` ms apart.
 */
export const sendPolicy = { pace: 5500, soonest: 10_000, apart: 10, latest: 60_000 };

export function isDue(last: SentPoint | undefined, next: SentPoint): boolean {
  if (!last || next.at < last.at) return true;
  const passed = next.at - last.at;
  return (
    passed >= (distanceMetres(last.point, next.point) >= sendPolicy.apart ? sendPolicy.soonest : sendPolicy.latest)
  );
}

/**
 * formatPoint returns "latitude, longitude", the format that map apps accept. Five decimal places are
 * accurate to about a meter.
 */
export const formatPoint = ({ latitude = 0, longitude = 0 }: LivePoint) =>
  `${latitude.toFixed(5)}, ${longitude.toFixed(5)}`;

/** A point that is accurate to within `metres` is treated as exact, and opens at map zoom level `zoom`. */
const exact = { metres: 50, zoom: 17 };

export const isRough = ({ accuracy_m = 0 }: LivePoint) => accuracy_m > exact.metres;

/**
 * zoomFor returns the map zoom level for a point. It zooms out one level each time the accuracy radius
 * doubles.
 */
export const zoomFor = ({ accuracy_m = 0 }: LivePoint) =>
  Math.max(0, exact.zoom - Math.floor(Math.log2(Math.max(1, accuracy_m / exact.metres))));

/** mapZoomFor is like zoomFor, for the smaller maps inside the app. */
export const mapZoomFor = (point: LivePoint) => Math.max(0, zoomFor(point) - 1);
