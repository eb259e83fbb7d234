import { expect, test } from 'vitest';
import { find, evict, cacheFile, maxBytes } from './cache.ts';
import { layout, takesCaption, withCaption } from '../../store/message-content.ts';
import { splitIntoAlbums } from './inspect.ts';
import { resampled } from './waveform.ts';

const upTo = (n: number) => Array.from({ length: n }, (_, i) => i);

test('whatever sizes a sender claims, each item has one cell and the message fits on a screen', () => {
  for (const [width, height] of [
    [0, 0],
    [1, 1],
    [1, 4e9],
    [4e9, 1],
    [3000, 4000],
  ]) {
    for (const n of upTo(11).slice(1)) {
      const room = layout(
        upTo(n).map(() => (n % 2 ? { image: { width, height } } : { video: { width, height } })),
        false,
      );
      expect(room.rows.flatMap((row) => row.cells.map((c) => c.index))).toEqual(upTo(n));
      expect(room.width).toBeGreaterThanOrEqual(140);
      expect(room.width / room.ratio).toBeGreaterThan(45);
      expect(room.width / room.ratio).toBeLessThan(530);
    }
  }
});

test('albums have two to ten items, in their order', () => {
  expect([0, 1, 10, 11, 21].map((n) => splitIntoAlbums(upTo(n)).map((a) => a.length))).toEqual([
    [],
    [1],
    [10],
    [6, 5],
    [7, 7, 7],
  ]);
  expect(splitIntoAlbums(upTo(23)).flat()).toEqual(upTo(23));
});

test('a new caption keeps the files, and neither voice nor a picture that opens once gets one', () => {
  expect(withCaption({ file: { name: 'a', caption: 'old' } }, { text: '' })).toEqual({
    file: { name: 'a', caption: '' },
  });
  expect([{ album: {} }, { voice: {} }, { image: { once: true } }].map(takesCaption)).toEqual([true, false, false]);
});

test('a waveform has its number of bars, also of nothing', () => {
  expect([resampled([1, 4, 0, 2], 2), resampled([1, 2], 4), resampled([], 2)]).toEqual([
    [1, 0.5],
    [0.5, 0.5, 1, 1],
    [0, 0],
  ]);
});

const at = (seq: number) => ({ ref: 'kith-a', conversation_id: 1, seq });

test('the cache drops what was not used for the longest time, but nothing that is on the screen', () => {
  const third = new Blob([new Uint8Array(maxBytes.bytes / 3)]);
  cacheFile(at(1), 'small', third).users++;
  for (const seq of [2, 3]) cacheFile(at(seq), 'small', third);
  find(at(2), 'small');
  cacheFile(at(4), 'small', third);
  expect([1, 2, 3, 4].filter((seq) => find(at(seq), 'small'))).toEqual([1, 2, 4]);
  expect(find(at(4), 'medium')).toBeUndefined();
  evict(() => true);
});

test('what the person has uploaded is forgotten with the message that shows it', async () => {
  const { url } = cacheFile({ ref: 'kith-a' }, '', new Blob(['x']));
  expect(find(at(7), 'medium')?.url).toBe(url);
  evict((place) => place.seq === 7);
  expect(find(at(7), 'small')).toBeUndefined();
  await expect(fetch(url)).rejects.toThrow();
});
