// The home area of a tribe is a cell of the grid, about 7 km across. The point that chooses it stays in the browser.

import { cellToLatLng, cellToParent, latLngToCell } from 'h3-js';
import { position } from '../nearby/locate.ts';

const resolution = 6;

/** here is the area in which this device is. It throws if the browser does not say. */
export async function here(): Promise<string> {
  const { latitude, longitude } = await position();
  return latLngToCell(latitude, longitude, resolution);
}

/** district is the larger area around it, by which tribes and events are found. */
export const district = async () => cellToParent(await here(), resolution - 1);

export const middleOf = (cell: string) => cellToLatLng(cell).map((degrees) => degrees.toFixed(2)).join(', ');
