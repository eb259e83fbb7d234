import { expect, test } from 'vitest';
import { parsePoint } from '../map/coordinates.ts';
import type { Viewport } from '../map/view.tsx';
import { fetchPlaces, distanceKm, fetchListings, layoutPins } from './spots.ts';

const at = (conversation_id: number, latitude: number, longitude: number, members = 1) => ({
  conversation_id,
  latitude,
  longitude,
  members,
});

test('places of all districts are listed once, the nearest first, also across the date line', async () => {
  const pages: Record<string, object> = {
    1: { places: [at(1, -16.8, 179.9)], cursor: 'x' },
    '1x': { places: [at(1, -16.8, 179.9), at(2, -16.8, 179.95)] },
    2: { places: [at(3, -16.8, -179.99)] },
  };
  const ids = async (n: number) => {
    const { places, more } = await fetchPlaces(
      { latitude: -16.8, longitude: 179.99 },
      [1, 2],
      n,
      async (district, cursor) => pages[district + cursor]!,
    );
    return [places.map((p) => p.conversation_id), more];
  };
  expect(await ids(1)).toEqual([[3, 1], true]);
  expect(await ids(2)).toEqual([[3, 2, 1], false]);
});

test('distances are right at a pole, and where the server leaves out a zero', () => {
  expect(distanceKm({ latitude: 89.95, longitude: 10 }, { latitude: 89.95, longitude: -170 })).toBeCloseTo(11.12, 1);
  expect(distanceKm({ latitude: 51.5 }, { latitude: 51.6 })).toBeCloseTo(11.12, 1);
});

test('a point is read as maps copy it, and half of one is not', () => {
  for (const text of ['-48.86, 2.3', ' -48.86,2.3 ', '−48.86 2.3', '-48,86, 2,3', '-48,86 2,3', '-48.86，2.3'])
    expect(parsePoint(text), text).toEqual({ latitude: -48.86, longitude: 2.3 });
  for (const text of ['', '48.86', '48,86', '91, 2', '48, 181', '0, 0', 'NaN, 2', '48.8, 2.3, 5'])
    expect(parsePoint(text), text).toBeUndefined();
});

/** view is a map that is centered where the equator meets the prime meridian. */
const view = (perKm: number): Viewport => ({
  size: [800, 600],
  perKm,
  project: ({ latitude = 0, longitude = 0 }) => [
    Math.round(longitude * 111.2 * perKm),
    Math.round(-latitude * 111.2 * perKm),
  ],
});

test('of two pins on one spot the larger is drawn, none is drawn outside, and a name covers no pin', () => {
  const places = [at(1, 0.01, 0), at(2, 0.0101, 0, 9), at(3, 0.01, 0.006), at(4, 1, 0)];
  expect(layoutPins(places, view(100), []).map((p) => [p.place.conversation_id, p.x, p.y, p.named])).toEqual([
    [2, 0, -112, false],
    [3, 67, -111, true],
  ]);
});

test('tribes and events of one area step aside within it', async () => {
  const area = '861fb4667ffffff';
  const found = [
    { conversation_id: 1, area, members: 9 },
    { conversation_id: 1, seq: 2, area },
    { conversation_id: 3 },
  ];
  const { places } = await fetchListings(
    1,
    () => ({}),
    async () => ({ found }),
  );
  const drawn = (perKm: number) => layoutPins(places, view(perKm), []).map((p) => [p.place.seq ?? 0, Math.abs(p.y)]);
  expect([drawn(20), drawn(5)]).toEqual([
    [
      [0, 0],
      [2, 40],
    ],
    [[0, 0]],
  ]);
});
