import { expect, test } from 'vitest';
import { distanceMetres, offset } from '../ui/geo.ts';
import { isDue } from './points.ts';

const north = (m: number) => ({ latitude: m / 111_195 });

test('a point is sent after 10 s and 10 m, or after a minute', () => {
  const last = { point: north(0), at: 1e6 };
  const after = (seconds: number, m: number) => isDue(last, { point: north(m), at: last.at + seconds * 1000 });
  expect([after(9, 500), after(10, 9), after(59, 0)]).toEqual([false, false, false]);
  expect([after(10, 11), after(60, 0), after(-3600, 0), isDue(undefined, last)]).toEqual([true, true, true, true]);
});

test('neighbours across the date line are drawn side by side', () => {
  const [x, y] = offset({ longitude: 179.9995 }, { longitude: -179.9995 });
  expect([Math.round(x), Math.abs(Math.round(y))]).toEqual([111, 0]);
  expect(Math.round(offset(north(0), north(200))[1])).toBe(-200);
  expect(
    Math.round(
      distanceMetres({ latitude: 48.8566, longitude: 2.3522 }, { latitude: 51.5074, longitude: -0.1278 }) / 1000,
    ),
  ).toBe(344);
});
