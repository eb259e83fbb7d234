// Sticker packs, GIFs, and their pickers.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { crc32, deflateSync } from 'node:zlib';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { startGifProvider } from './fake-gifs.mjs';
import { sampleImage, upload } from './samples.mjs';
import { Server } from './server.mjs';

/** hugeImage returns a valid black PNG of 100 megapixels, at one bit per pixel. */
function hugeImage() {
  const side = 10_000;
  const uint32 = (n) => Buffer.from(n.toString(16).padStart(8, '0'), 'hex');
  const chunk = (type, ...data) => {
    const body = Buffer.concat([Buffer.from(type), ...data]);
    return Buffer.concat([uint32(body.length - 4), body, uint32(crc32(body))]);
  };
  const buffer = Buffer.concat([
    Buffer.from('89504e470d0a1a0a', 'hex'),
    chunk('IHDR', uint32(side), uint32(side), Buffer.of(1, 0, 0, 0, 0)),
    chunk('IDAT', deflateSync(Buffer.alloc(side * (1 + side / 8)))),
    chunk('IEND'),
  ]);
  return { name: 'huge.png', mimeType: 'image/png', buffer };
}

const circle = {
  name: 'circle.svg',
  mimeType: 'image/svg+xml',
  buffer: Buffer.from(
    '<svg xmlns="http://www.w3.org/2000/svg" width="2000" height="1000"><circle cx="1000" cy="500" r="480" fill="tomato"/></svg>',
  ),
};

const dialog = ({ page }) => page.getByRole('dialog');
const click = (within, name) => within.getByRole('button', { name, exact: true }).first().click();
async function opensPanel(person, tab) {
  await click(person.page, 'Emoji, stickers and GIFs');
  await click(dialog(person), tab);
}
const stickersIn = (within, name) => within.getByRole('img', { name, exact: true }).locator('img');

/** measure returns an image's width and height, and the alpha of its top left pixel. */
const measure = (image) =>
  image.evaluate(async (img) => {
    await img.decode();
    const context = new OffscreenCanvas(1, 1).getContext('2d');
    context.drawImage(img, 0, 0);
    return `${img.naturalWidth}x${img.naturalHeight} alpha ${context.getImageData(0, 0, 1, 1).data[3]}`;
  });

browserTest('a user creates a sticker pack, and another installs it from a message', async (fixture) => {
  const phone = { viewport: { width: 390, height: 780 }, hasTouch: true };
  const [ann, bob] = [await fixture.person('Ann', phone), await fixture.person('Bob', phone)];
  const talk = await fixture.direct(ann, bob);
  await ann.opens('Bob');
  await bob.opens('Ann');

  // Every built-in sticker has an image.
  await opensPanel(ann, 'Stickers');
  const builtin = dialog(ann).getByRole('region', { name: 'Kit the Fox' });
  await until(12, () => builtin.locator('img').count());
  await click(builtin, '👋 Sticker');
  assert.equal(await measure(stickersIn(bob.log, '👋 Sticker')), '512x512 alpha 0');

  // A bad image is reported, and does not affect the others.
  const photo = await sampleImage('bay');
  await opensPanel(ann, 'Stickers');
  await click(dialog(ann), 'New pack');
  await dialog(ann).getByLabel('Pack name').fill('Shapes');
  const [chooser] = await Promise.all([ann.page.waitForEvent('filechooser'), click(dialog(ann), 'Add images')]);
  await chooser.setFiles([circle, hugeImage(), photo]);
  await dialog(ann).getByText('huge.png is too large').waitFor();
  await click(dialog(ann), 'Emoji for sticker 2');
  await dialog(ann).getByLabel('Search emoji').press('Escape');
  await click(dialog(ann), 'Emoji for sticker 1');
  await fixture.screenshot(ann, 'sticker-emoji');
  await dialog(ann).getByLabel('Search emoji').fill('tomato');
  await click(dialog(ann), 'tomato');
  await fixture.screenshot(ann, 'sticker-editor');
  await click(dialog(ann), 'Create');
  const link = await dialog(ann).getByText('#/stickers/').textContent();
  await fixture.screenshot(ann, 'sticker-own-pack');
  await click(dialog(ann), 'Close');
  await opensPanel(ann, 'Stickers');
  await click(dialog(ann), '🍅 Sticker');
  assert.equal(await measure(stickersIn(bob.log, '🍅 Sticker')), '512x256 alpha 0');

  await click(bob.log, '🍅 Sticker');
  await stickersIn(dialog(bob), 'Sticker').waitFor();
  await fixture.screenshot(bob, 'sticker-pack');
  await click(dialog(bob), 'Add stickers');
  await stickersIn(bob.log, '👋 Sticker').click({ button: 'right' });
  await click(bob.page, 'React with ❤️');
  await stickersIn(bob.log, '👋 Sticker').click({ button: 'right' });
  await bob.page.getByRole('menuitem', { name: 'Reply', exact: true }).click();

  // The reply waits in the outbox while Bob is offline.
  await opensPanel(bob, 'Stickers');
  await stickersIn(dialog(bob).getByRole('region', { name: 'Shapes' }), '🍅 Sticker').waitFor();
  await bob.goesOffline();
  await click(dialog(bob), '🍅 Sticker');
  await until(2, () => stickersIn(bob.log, '🍅 Sticker').count());
  bob.link.restore();
  await ann.log.getByRole('link', { name: '👋 Sticker' }).waitFor();
  await until(2, () => stickersIn(ann.log, '🍅 Sticker').count());
  await fixture.screenshot(ann, 'sticker-chat');
  await opensPanel(bob, 'Stickers');
  await stickersIn(dialog(bob).getByRole('region', { name: 'Recently used' }), '🍅 Sticker').waitFor();
  await fixture.screenshot(bob, 'sticker-picker');

  // The link opens the pack, where its creator can edit and delete it.
  await ann.page.goto(link);
  await click(dialog(ann), 'Edit');
  await click(dialog(ann), 'Move sticker 2 earlier');
  await dialog(ann).getByLabel('Move sticker 1 to the end').and(ann.page.locator(':focus')).waitFor();
  await click(dialog(ann), 'Save');
  const pack_id = decodeURIComponent(link.split('/').at(-1));
  await until('🍅', async () => (await bob.call('Stickers.GetPack', { pack_id })).pack.stickers[1].emoji);
  await click(dialog(ann), 'Edit');
  await click(dialog(ann), 'Remove sticker 1');
  await click(dialog(ann), 'Save');
  await until(1, async () => (await bob.call('Stickers.List', {})).packs[0].sticker_count);
  await click(dialog(ann), 'Delete');
  await click(ann.page.getByRole('dialog', { name: 'Delete sticker pack?' }), 'Delete');
  await until(1, async () => (await bob.call('Stickers.List', {})).packs.length);
  await ann.row('🍅 Sticker').waitFor();

  // An API client can send any uploaded image as a sticker, but cannot take a pack down.
  await assert.rejects(bob.call('Stickers.TakeDown', { pack_id: 'builtin' }), /server.key/);
  await ann.call('Messages.Send', {
    conversation_id: talk,
    content: { sticker: { media: await upload(ann, photo), emoji: '🌊' } },
  });
  await stickersIn(bob.log, '🌊 Sticker').waitFor();
});

browserTest('an animated sticker keeps its frames, or the editor says that it will be still', async (fixture) => {
  const { ann, talk } = await fixture.chat();
  const buffer = await readFile(new URL('../../internal/media/testdata/animated.webp', import.meta.url));
  const animated = { name: 'animated.webp', mimeType: 'image/webp', buffer };
  const heavy = { ...animated, name: 'heavy.webp', buffer: Buffer.concat([buffer, Buffer.alloc(1 << 20)]) };
  await opensPanel(ann, 'Stickers');
  await click(dialog(ann), 'New pack');
  await dialog(ann).getByLabel('Pack name').fill('Moving');
  const [chooser] = await Promise.all([ann.page.waitForEvent('filechooser'), click(dialog(ann), 'Add images')]);
  await chooser.setFiles([animated, heavy]);
  await dialog(ann).getByText('heavy.webp won’t move').waitFor();
  await fixture.screenshot(ann, 'sticker-still');
  await click(dialog(ann), 'Create');
  await dialog(ann).getByText('#/stickers/').waitFor();
  await click(dialog(ann), 'Close');
  await opensPanel(ann, 'Stickers');
  await click(dialog(ann).getByRole('region', { name: 'Moving' }), 'Sticker');
  await ann.page.emulateMedia({ reducedMotion: 'no-preference' });
  await until(1, () => stickersIn(ann.log, 'Sticker').count());
  await until(true, async () => Boolean((await ann.dialog(talk)).state.last?.body.content.sticker));

  await ann.page.reload();
  const image = stickersIn(ann.log, 'Sticker');
  const frames = new Set();
  await until(true, async () => frames.add((await image.screenshot()).toString('base64')).size > 1);
});

browserTest('a GIF is found, saved, sent and sent again while the provider is down', async (fixture, t) => {
  const provider = await startGifProvider();
  t.after(provider.close);
  fixture.server = await Server.start(...provider.settings);
  const { ann } = await fixture.chat();
  const sent = ann.log.getByRole('button', { name: 'GIF', exact: true, disabled: false });
  await opensPanel(ann, 'GIFs');
  await dialog(ann).getByLabel('Search Otters').fill('wave');
  const results = dialog(ann).getByRole('region', { name: 'Search results' });
  await click(results, 'Add to Saved Messages');
  await results.getByRole('button', { name: 'Added to Saved Messages' }).waitFor();
  await click(results, 'GIF: wave 1');
  await sent.locator('img[src^="blob:"]').waitFor();

  provider.down = true;
  ann.refusals = [503];
  await ann.page.reload();
  await opensPanel(ann, 'GIFs');
  await dialog(ann).getByText('GIF search isn’t available right now.').waitFor();
  await dialog(ann).getByRole('region', { name: 'Recently used' }).locator('img').waitFor();
  await click(dialog(ann).getByRole('region', { name: 'Saved' }), 'GIF');
  await until(2, () => sent.count());
});
