// H3 helpers for the map: the outlines of an area and its surrounding cells, and the districts around a
// point.

import { cellToBoundary, cellToLatLng, gridDisk, latLngToCell } from 'h3-js';
import { offsetKm, type Point } from './spots.ts';

/** An Outline is a cell's vertices, as offsets in km east and south of the map's center. */
export type Outline = readonly (readonly [x: number, y: number])[];
export interface Outlines {
  own: Outline;
  around: readonly Outline[];
}

/** The number of rings of surrounding cells to draw, enough to reach the map's faded edge. */
const rings = 5;
/** coarsest is the H3 resolution of a district. */
const coarsest = 5;

const point = ([latitude, longitude]: number[]): Point => ({ latitude, longitude });

export const centerOf = (area: string) => point(cellToLatLng(area));

export function outlines(area: string): Outlines {
  const middle = centerOf(area);
  const outline = (cell: string): Outline => cellToBoundary(cell).map((corner) => offsetKm(middle, point(corner)));
  return { own: outline(area), around: gridDisk(area, rings).map(outline) };
}

export const districtOf = ({ latitude = 0, longitude = 0 }: Point) => latLngToCell(latitude, longitude, coarsest);

/** districts returns the numeric IDs of the district that contains a point and of its neighbors. */
export const districts = (p: Point) => gridDisk(districtOf(p), 1).map((cell) => parseInt(cell.slice(-13), 16));
