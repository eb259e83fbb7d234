import { expect, test } from 'vitest';
import { formatBytes, formatNumber, roundStep, lineSegments } from './metrics.ts';

const at = (ms: number) => new Date(ms).toISOString();

test('a line ends where a figure is missing, and at a restart', () => {
  const points = [1, 0, undefined, 3, 4, 5].map((send_ms, i) => ({ at: at(10 * i), figures: { send_ms } }));
  const lines = lineSegments(
    {
      from: at(0),
      step_seconds: 10,
      points,
      marks: [
        { at: at(35), what: 'start', name: '' },
        { at: at(45), what: 'backup', name: '' },
      ],
    },
    'send_ms',
  );
  expect(lines.map((l) => l.map(([, value]) => value))).toEqual([[1, 0], [3], [4, 5]]);
});

test('what is not known is not 0', () => {
  expect([formatNumber(), formatNumber(0), formatBytes().trim(), formatBytes(0), formatBytes(24_600_000_000)]).toEqual([
    '–',
    '0',
    '–',
    '0 B',
    '22.9 GiB',
  ]);
});

test('an axis has round steps', () => {
  expect([0, 0.04, 1, 7, 2100].map(roundStep)).toEqual([1, 0.05, 1, 10, 3000]);
});
