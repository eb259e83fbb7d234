// Great-circle distances.

export interface Point {
  latitude?: number;
  longitude?: number;
}

const radius = 6_371_007; // Earth's radius in meters.
const radians = (degrees = 0) => (degrees * Math.PI) / 180;

export function distanceMetres(p: Point, q: Point): number {
  const half = (a?: number, b?: number) => Math.sin((radians(a) - radians(b)) / 2) ** 2;
  const chord =
    half(p.latitude, q.latitude) +
    Math.cos(radians(p.latitude)) * Math.cos(radians(q.latitude)) * half(p.longitude, q.longitude);
  return 2 * radius * Math.asin(Math.min(1, Math.sqrt(chord)));
}
