// H3 helpers for the map: the outline of an area, and the districts around a point.

import { cellToBoundary, cellToLatLng, gridDisk, latLngToCell } from 'h3-js';
import type { Point } from '../../ui/geo.ts';

/** coarsest is the H3 resolution of a district. */
const coarsest = 5;

const point = ([latitude, longitude]: number[]): Point => ({ latitude, longitude });

export const centerOf = (area: string) => point(cellToLatLng(area));

export const outlineOf = (area: string) => cellToBoundary(area).map(point);

export const districtOf = ({ latitude = 0, longitude = 0 }: Point) => latLngToCell(latitude, longitude, coarsest);

/** districts returns the numeric IDs of the district that contains a point and of its neighbors. */
export const districts = (p: Point) => gridDisk(districtOf(p), 1).map((cell) => parseInt(cell.slice(-13), 16));
