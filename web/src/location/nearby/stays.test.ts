import { expect, test } from 'vitest';
import areas from '../../../../geo/testdata/areas.tsv?raw';
import vectors from '../../../../geo/testdata/stays.tsv?raw';
import { centerOf, outlineOf } from './outlines.ts';
import { distanceKm } from './spots.ts';
import { cellFor, isPrivate } from './stays.ts';
import type { Fix, Stays } from '../../store/nearby.ts';

const rows = (text: string) =>
  text
    .split('\n')
    .filter((line) => line && !line.startsWith('#'))
    .map((line) => line.split('\t') as [string, string, string, string, string, string]);
const [day, tick] = [86_400_000, 900_000];

/** phone returns a fake device that stores its state as JSON, as the web client does. */
function phone() {
  const device = {
    stays: {} as Stays,
    description(fix: Partial<Fix>) {
      const [cell, next] = cellFor(device.stays, { lat: 0, lng: 0, accuracy: 20, at: 0, ...fix });
      device.stays = JSON.parse(JSON.stringify(next));
      return cell;
    },
  };
  return device;
}

test('a page says the same cells as the phone of the vectors', () => {
  const { description } = phone();
  expect(rows(vectors).length).toBeGreaterThan(10);
  expect(
    rows(vectors).map(([minute, lat, lng, accuracy]) =>
      description({ lat: +lat, lng: +lng, accuracy: +accuracy, at: +minute * 60_000 }),
    ),
  ).toEqual(rows(vectors).map((row) => row[5]));
});

test.each(rows(areas))('a first fix is in the cell that the server computes: %s', (_, lat, lng, cell) => {
  expect(phone().description({ lat: +lat, lng: +lng })).toBe(cell);
});

test.each(rows(areas))('an area is drawn around the middle, in its true size: %s', (_, _lat, _lng, _cell, area) => {
  const [min, max] = { 5: [5, 11], 7: [1, 1.6], 8: [0.35, 0.6] }[area[1]!]!;
  for (const corner of outlineOf(area)) {
    expect(distanceKm(centerOf(area), corner)).toBeGreaterThan(min!);
    expect(distanceKm(centerOf(area), corner)).toBeLessThan(max!);
  }
});

test('a place is forgotten after 90 days without a visit', () => {
  const [home, overTheBorder] = [
    { lat: 48.868399, lng: 2.33453 },
    { lat: 48.868249, lng: 2.33453 },
  ];
  for (const [days, cell] of [
    [90, '881fb46665fffff'],
    [91, '881fb4675bfffff'],
  ] as const) {
    const { description } = phone();
    for (const fix of [{ ...home, at: -tick }, home, { lat: 48.85, lng: 2.3 }]) description(fix);
    expect(description({ ...overTheBorder, at: days * day })).toBe(cell);
  }
});

test('a rare fix that is far off is still at its place', () => {
  const { description } = phone();
  const home = { lat: 48.868399, lng: 2.33453 };
  expect(
    [home, home, { ...home, lat: home.lat - 0.002 }].map((fix, i) => description({ ...fix, at: i * tick })),
  ).toEqual(Array(3).fill('881fb46665fffff'));
});

test('only the latest 200 places are remembered', () => {
  const device = phone();
  for (let i = 0; i < 2 * 210; i++) device.description({ lat: Math.floor(i / 2) / 10, at: i * tick });
  expect(device.stays.known).toHaveLength(200);
  expect(device.stays.known![0]!.lat).toBe(1);
});

test.each([
  [240, 20, 20, true],
  [260, 20, 20, false],
  [1400, 20, 500, true],
  [1400, 500, 20, true],
  [1600, 20, 500, false],
])('%d m from a private place of accuracy %d, a fix of accuracy %d is private: %s', (north, marked, accuracy, want) => {
  expect(
    isPrivate([{ lat: 0, lng: 0, accuracy: marked, at: 0 }], { lat: north / 111_195, lng: 0, accuracy, at: 0 }),
  ).toBe(want);
});
