// What the page needs of the grid: the outlines of an area and of the cells around it, and the districts around a point.

import { cellToBoundary, cellToLatLng, gridDisk, latLngToCell } from 'h3-js';
import { offsetKm, type Point } from './spots.ts';

/** An Outline has its corners in km: to the east and to the south of the middle. */
export type Outline = readonly (readonly [x: number, y: number])[];
export interface Outlines {
  own: Outline;
  around: readonly Outline[];
}

/** So many rings of cells fill a screen until they fade. */
const rings = 5;
/** coarsest is the resolution of a district. */
const coarsest = 5;

const point = ([latitude, longitude]: number[]): Point => ({ latitude, longitude });

export const centerOf = (area: string) => point(cellToLatLng(area));

export function outlines(area: string): Outlines {
  const middle = centerOf(area);
  const outline = (cell: string): Outline => cellToBoundary(cell).map((corner) => offsetKm(middle, point(corner)));
  return { own: outline(area), around: gridDisk(area, rings).map(outline) };
}

export const districtOf = ({ latitude = 0, longitude = 0 }: Point) => latLngToCell(latitude, longitude, coarsest);

/** districts returns the numbers of a point's district and of its neighbours. */
export const districts = (p: Point) => gridDisk(districtOf(p), 1).map((cell) => parseInt(cell.slice(-13), 16));
