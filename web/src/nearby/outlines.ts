// The outlines of an area and of the cells around it, as seen from above its middle. That also works
// at the poles and at the date line.

import { cellToBoundary, cellToLatLng, gridDisk } from 'h3-js';

/** An Outline has its corners in km: to the east and to the south of the middle. */
export type Outline = readonly (readonly [x: number, y: number])[];
export interface Outlines { own: Outline; around: readonly Outline[] }

const earthKm = 6371;
/** So many rings of cells fill a screen until they fade. */
const rings = 5;

export function outlines(area: string): Outlines {
  const { sin, cos } = Math;
  const [lat0, lng0] = radians(cellToLatLng(area));
  const outline = (cell: string): Outline => cellToBoundary(cell).map(radians).map(([lat, lng]) => [
    earthKm * cos(lat) * sin(lng - lng0),
    earthKm * (sin(lat0) * cos(lat) * cos(lng - lng0) - cos(lat0) * sin(lat)),
  ]);
  return { own: outline(area), around: gridDisk(area, rings).map(outline) };
}

const radians = ([lat, lng]: number[]) => [lat! * Math.PI / 180, lng! * Math.PI / 180] as const;
