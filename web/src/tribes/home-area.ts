// The home area of a tribe is a cell of the grid, about 7 km across. The point that chooses it stays in the browser.

import { cellToLatLng, cellToParent, latLngToCell } from 'h3-js';
import type { Point } from '../ui/geo.ts';
import { position } from '../nearby/locate.ts';

const resolution = 6;

/** homeArea is the area of a point, or else that in which this device is. It throws if the browser does not say. */
export async function homeArea(point?: Required<Point>): Promise<string> {
  const { latitude, longitude } = point ?? (await position());
  return latLngToCell(latitude, longitude, resolution);
}

/** district is the larger area around it, by which tribes, events and pages are found. */
export const district = async (point?: Required<Point>) => cellToParent(await homeArea(point), resolution - 1);

export const formatCenter = (cell: string) =>
  cellToLatLng(cell)
    .map((degrees) => degrees.toFixed(2))
    .join(', ');
