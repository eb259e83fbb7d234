// A tribe's home area is an H3 cell about 7 km wide. The coordinates used to select it never leave the
// browser.

import { cellToLatLng, cellToParent, latLngToCell } from 'h3-js';
import type { Point } from '../../ui/geo.ts';
import { position } from '../../location/nearby/locate.ts';

const resolution = 6;

/**
 * homeArea returns the cell that contains `point`, which defaults to the device's location. It throws if
 * the location is unavailable.
 */
export async function homeArea(point?: Required<Point>): Promise<string> {
  const { latitude, longitude } = point ?? (await position());
  return latLngToCell(latitude, longitude, resolution);
}

/**
 * district returns the parent cell of a point's home area. Discovery searches tribes, meetups and pages by
 * district.
 */
export const district = async (point?: Required<Point>) => cellToParent(await homeArea(point), resolution - 1);

export const formatCenter = (cell: string) =>
  cellToLatLng(cell)
    .map((degrees) => degrees.toFixed(2))
    .join(', ');
