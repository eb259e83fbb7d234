import { expect, test } from 'vitest';
import png from '../../../../internal/media/testdata/animated.png?inline';
import webp from '../../../../internal/media/testdata/animated.webp?inline';
import still from '../../../../internal/service/files/stickers/kith_sticker_yes.webp?inline';
import { animationType } from './animation.ts';

/** gif returns the data URL of a GIF with frames of one pixel. */
function gif(frames: number) {
  const frame = '!\xf9\x04\0\x0a\0\0\0,\0\0\0\0\x01\0\x01\0\0\x02\x02\x44\x01\0';
  return `data:;base64,${btoa(`GIF89a\x01\0\x01\0\x80\0\0\0\0\0\xff\xff\xff${frame.repeat(frames)};`)}`;
}

test.each([
  ['an animated PNG', png, 'image/png'],
  ['an animated WebP', webp, 'image/webp'],
  ['an animated GIF', gif(2), 'image/gif'],
  ['a still WebP', still, undefined],
  ['a still GIF', gif(1), undefined],
])('recognizes %s', async (_, url, want) => expect(await animationType(await (await fetch(url)).blob())).toBe(want));
