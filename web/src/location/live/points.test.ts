import { expect, test } from 'vitest';
import { distanceMetres } from '../../ui/geo.ts';
import { isDue } from './points.ts';

const north = (m: number) => ({ latitude: m / 111_195 });

test('a point is sent after 10 s and 10 m, or after a minute', () => {
  const last = { point: north(0), at: 1e6 };
  const after = (seconds: number, m: number) => isDue(last, { point: north(m), at: last.at + seconds * 1000 });
  expect([after(9, 500), after(10, 9), after(59, 0)]).toEqual([false, false, false]);
  expect([after(10, 11), after(60, 0), after(-3600, 0), isDue(undefined, last)]).toEqual([true, true, true, true]);
});

test('distances are right, also across the date line', () => {
  expect(Math.round(distanceMetres({ longitude: 179.9995 }, { longitude: -179.9995 }))).toBe(111);
  expect(
    Math.round(
      distanceMetres({ latitude: 48.8566, longitude: 2.3522 }, { latitude: 51.5074, longitude: -0.1278 }) / 1000,
    ),
  ).toBe(344);
});
