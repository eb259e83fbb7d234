// Points: how far they are apart, where they are drawn, and when one is worth sending.

import type { LivePoint } from '../api/types.gen.ts';

const earth = 6_371_007; // Its radius, in m.
const radians = (degrees = 0) => degrees * Math.PI / 180;

export function metres(p: LivePoint, q: LivePoint): number {
  const half = (a?: number, b?: number) => Math.sin((radians(a) - radians(b)) / 2) ** 2;
  const chord = half(p.latitude, q.latitude) + Math.cos(radians(p.latitude)) * Math.cos(radians(q.latitude)) * half(p.longitude, q.longitude);
  return 2 * earth * Math.asin(Math.min(1, Math.sqrt(chord)));
}

/** offset is how many metres a point is east and south of another. It keeps their distance, also across a pole or the date line. */
export function offset(from: LivePoint, to: LivePoint): [x: number, y: number] {
  const [a, b, east] = [radians(from.latitude), radians(to.latitude), radians(to.longitude) - radians(from.longitude)];
  const bearing = Math.atan2(Math.sin(east) * Math.cos(b), Math.cos(a) * Math.sin(b) - Math.sin(a) * Math.cos(b) * Math.cos(east));
  return [metres(from, to) * Math.sin(bearing), -metres(from, to) * Math.cos(bearing)];
}

/** A Said is what a device has sent last, and when, in Unix milliseconds. */
export interface Said { point: LivePoint; at: number }

/** A point is sent after `soonest` ms if it is `apart` m from the last, and else after `latest`. The server drops one within `pace`. */
export const rule = { pace: 5500, soonest: 10_000, apart: 10, latest: 60_000 };

export function due(last: Said | undefined, next: Said): boolean {
  if (!last || next.at < last.at) return true;
  const passed = next.at - last.at;
  return passed >= (metres(last.point, next.point) >= rule.apart ? rule.soonest : rule.latest);
}

/** written is a point as map apps read it. Five digits are a metre. */
export const written = ({ latitude = 0, longitude = 0 }: LivePoint) => `${latitude.toFixed(5)}, ${longitude.toFixed(5)}`;
