// Great-circle distances and map projection.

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

/**
 * offset returns how many meters `to` is east and south of `from`. It uses an azimuthal equidistant
 * projection, which also works across the poles and the date line.
 */
export function offset(from: Point, to: Point): [x: number, y: number] {
  const [a, b, east] = [radians(from.latitude), radians(to.latitude), radians(to.longitude) - radians(from.longitude)];
  const bearing = Math.atan2(
    Math.sin(east) * Math.cos(b),
    Math.cos(a) * Math.sin(b) - Math.sin(a) * Math.cos(b) * Math.cos(east),
  );
  return [distanceMetres(from, to) * Math.sin(bearing), -distanceMetres(from, to) * Math.cos(bearing)];
}
