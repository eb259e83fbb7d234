import { expect, it } from 'vitest';
import { timePresets } from './time-presets.ts';

const at = (text: string) => new Date(text).getTime();
const offered = (now: string) => timePresets(at(now)).map((m) => [m.when, new Date(m.at).toString().slice(0, 21)]);

it('offers an hour, tonight and tomorrow morning', () => {
  expect(offered('2026-12-17T15:20:30')).toEqual([
    ['inAnHour', 'Thu Dec 17 2026 16:21'],
    ['tonight', 'Thu Dec 17 2026 20:00'],
    ['tomorrow', 'Fri Dec 18 2026 09:00'],
  ]);
});
it('offers no evening that has begun', () =>
  expect(offered('2026-12-31T19:45:00')).toEqual([
    ['inAnHour', 'Thu Dec 31 2026 20:45'],
    ['tomorrow', 'Fri Jan 01 2027 09:00'],
  ]));
it('knows that after midnight tomorrow is today', () =>
  expect(offered('2026-12-18T02:00:00').at(-1)).toEqual(['tomorrow', 'Fri Dec 18 2026 09:00']));
