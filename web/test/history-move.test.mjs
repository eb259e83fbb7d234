// An encrypted chat and its files outlive the server's copies and the first device, in each browser engine.

import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { BlobReader, Uint8ArrayWriter, ZipReader } from '@zip.js/zip.js';
import jsQR from 'jsqr';
import { browserTest } from './browser-test.mjs';
import { addsDevice, attaches, button, confirms, downloads, goes, sheet } from './encryption-actions.mjs';
import { deviceIs, encryptedGroup, engine as callEngine, textsOf, useEncryption } from './encryption-fixture.mjs';
import { missingProgram } from './engines.mjs';
import { until } from './fixture.mjs';
import { inviteByLink, withPeople } from './newcomer.mjs';
import { sampleImage, sampleVideo, upload } from './samples.mjs';
import { Server } from './server.mjs';

const navigates = (person, hash) => person.window.evaluate((hash) => location.assign(hash), hash);

async function exchangeFiles(ann, bob, dir) {
  const samples = [await sampleImage('dusk', 800, 500), await sampleImage('cove', 600, 400), await sampleVideo()];
  for (const { name, buffer } of samples) await writeFile(join(dir, name), buffer);
  await ann.sendsPhoto(join(dir, 'dusk.jpg'));
  await bob.seesPhoto();
  await bob.sendsPhoto(join(dir, 'cove.jpg'));
  await bob.sendsPhoto(join(dir, 'film.webm'));
  await bob.presses(/^Record voice message$/);
  await bob.sees(/0:(?!00)/, '[role=timer]');
  await bob.presses(/^Send recording$/);
  await ann.sees(/^Voice/, '[role=log] [role=group]');
  await storesAllFiles(ann);
}

async function storesAllFiles(person) {
  await navigates(person, '#/settings/storage');
  await person.sees(/^5 files ·/); // The video has a poster. Only stored files have a size.
}

/** scannedCode decodes the QR code on a screen. */
async function scannedCode(person) {
  await person.sees(/^QR code$/, 'svg.qr');
  const draw = () => {
    const svg = document.querySelector('svg.qr');
    const side = 4 * svg.viewBox.baseVal.width;
    const pen = Object.assign(document.createElement('canvas'), { width: side, height: side }).getContext('2d');
    pen.scale(4, 4);
    pen.fill(new Path2D(svg.firstChild.getAttribute('d')));
    return [
      side,
      pen
        .getImageData(0, 0, side, side)
        .data.filter((_, i) => i % 4 === 3)
        .join(),
    ];
  };
  const [side, alphas] = await person.window.evaluate(draw);
  const pixels = alphas.split(',').flatMap((alpha) => [255 - alpha, 255 - alpha, 255 - alpha, 255]);
  return jsQR(Uint8ClampedArray.from(pixels), side, side).data;
}

async function signInByQrCode(first, second) {
  await second.visits();
  await second.presses(/^Use a QR code$/);
  await navigates(first, new URL(await scannedCode(second)).hash);
  await first.sees(/To continue, type/);
  await first.types(/^Number shown above$/, (await first.text()).match(/type (\d+)/)[1]);
  await first.types(/^Confirmation code$/, (await second.text()).match(/\b\d{6}\b/)[0]);
  await first.presses(/^Link device$/);
  await first.sees(/will be linked/);
}

/** everythingOpens checks that the browser decodes both photos, the video and the voice message. */
async function everythingOpens(person) {
  await navigates(person, '#/');
  await person.opens(/Bob/);
  await person.reads('Hello Ann');
  const widths = () => [...document.querySelectorAll('[role=log] img')].map((image) => image.naturalWidth);
  await until(true, async () => {
    const shown = await person.window.evaluate(widths);
    return shown.includes(800) && shown.includes(600);
  });
  await person.window.evaluate(() => {
    const { play } = HTMLMediaElement.prototype;
    HTMLMediaElement.prototype.play = function () {
      this.muted = true; // The machine has no speaker.
      globalThis.pressed = true;
      const check = () => (globalThis.decoded ||= this.readyState >= 2); // A short sound can end between two polls.
      for (const type of ['loadeddata', 'playing', 'timeupdate']) this.addEventListener(type, check);
      check();
      return play.call(this);
    };
  });
  await until(true, async () => {
    if (await person.window.evaluate(() => globalThis.pressed)) return true;
    await person.presses(/^Play$/); // A press can miss while photos are loading.
  });
  await until(true, () => person.window.evaluate(() => globalThis.decoded));
  await person.presses(/^Video/);
  await until(640, () => person.window.evaluate(() => document.querySelector('dialog[open] video')?.videoWidth));
  await person.presses(/^Close$/);
  await person.seesNoSheet();
}

/** savedZip presses a button, and returns the files in the ZIP file that the page saves, by path. */
async function savedZip(person, label) {
  await person.window.evaluate(() => {
    const { createObjectURL } = URL;
    globalThis.zip = '';
    HTMLAnchorElement.prototype.click = () => {}; // Tests cannot use the system's dialog.
    URL.createObjectURL = (blob) => {
      const onload = ({ target }) => Object.assign(globalThis, { zip: target.result });
      if (blob.type === 'application/zip') Object.assign(new FileReader(), { onload }).readAsDataURL(blob);
      return createObjectURL(blob);
    };
  });
  await person.presses(label);
  await person.sees(/encrypted messages exported\. The ZIP file isn’t encrypted\.$/);
  await until(true, () => person.window.evaluate(() => Boolean(globalThis.zip)));
  return unzip(await (await fetch(await person.window.evaluate(() => globalThis.zip))).blob());
}

async function unzip(zip) {
  const files = new Map();
  for (const entry of await new ZipReader(new BlobReader(zip), { useWebWorkers: false }).getEntries())
    files.set(entry.filename, Buffer.from(await entry.getData(new Uint8ArrayWriter(), { checkSignature: true })));
  return files;
}

function assertHasChat(files, video) {
  const attachments = [...files].filter(([path]) => path.startsWith('encrypted/files/'));
  const kinds = attachments.map(([path, bytes]) => `${path.match(/-(\w+)/)[1]} ${bytes.toString('hex', 0, 2)}`);
  assert.deepEqual(kinds, ['image ffd8', 'image ffd8', 'video 1a45', 'voice 1a45']);
  assert.ok(attachments[2][1].length > video.length / 2, 'the video is truncated');
  const [, page] = files
    .get('index.html')
    .toString()
    .match(/href="(encrypted\/\d+\/1.html)"/);
  assert.match(files.get(page).toString(), /Bob.*Hello Ann.*Ann.*Hello Bob.*<img.*<video.*<audio/s);
}

/** signOutAndRestore saves the only copy when the screen asks, and gets it back with the recovery key. */
async function signOutAndRestore(person) {
  await navigates(person, '#/settings');
  await person.presses(/^Sign out$/);
  await person.sees(/^6 messages and 5 files in encrypted chats aren’t backed up.*only copy/);
  await person.presses(/^Back up now$/);
  await person.sees(/^Save your recovery key first/);
  await person.presses(/^Recovery key$/);
  await person.sees(/^AGE-SECRET-KEY/, 'code');
  const [key] = (await person.text()).match(/AGE-SECRET-KEY-\w+/);
  await person.presses(/^I’ve saved it$/);
  await person.seesNoSheet();
  await person.presses(/^Sign out$/);
  await person.sees(/^Your chats are in your backup/);
  await person.presses(/^Sign out$/);

  await person.types(/sername/, 'ann_lee');
  await person.presses(/^Continue$/);
  await person.types(/^Password$/, 'correct horse battery');
  await person.presses(/^Sign in$/);
  await person.presses(/^Link this device/);
  await person.presses(/^Enter recovery key$/);
  await person.types(/^Recovery key$/, key);
  await person.presses(/^Link device$/);
  await person.presses(/^OK$/);
  await person.seesNoSheet();
}

for (const engine of ['Chromium', 'WebKit'])
  browserTest(
    `encrypted history moves to a second browser, an export and a backup in ${engine}`,
    async (fixture, t) => {
      const missing = missingProgram(engine);
      if (missing && !process.env.CI) return t.skip(`${missing} is not installed`);
      const server = await Server.init('baba');
      fixture.server = server;
      const windows = {
        Ann: [engine],
        Bob: ['Chromium', { permissions: ['microphone'] }], // WebKit has no fake microphone.
        Laptop: [engine],
      };
      await withPeople(t, server, windows, async ([ann, bob, laptop]) => {
        await inviteByLink(ann, bob);
        await exchangeFiles(ann, bob, server.dir);
        server.runCommand('files', 'remove', '--all', '--tenant=main', '--yes');
        await signInByQrCode(ann, laptop);
        await laptop.sees(/Voice message/, '.dialogs a');
        await storesAllFiles(laptop);
        await ann.window.goto('about:blank');
        await laptop.window.reload();
        await everythingOpens(laptop);
        const video = await readFile(join(server.dir, 'film.webm'));
        await navigates(laptop, '#/settings/encryption');
        assertHasChat(await savedZip(laptop, /^Export$/), video);
        await signOutAndRestore(laptop);
        await everythingOpens(laptop);
      });
    },
  );

browserTest('encrypted history is in the data export, and its backup reports its problems', async (fixture) => {
  await useEncryption(fixture, 'tenants.demo.policy.file_quota_bytes=1MiB');
  const [ann, bob] = [await fixture.person('Ann'), await fixture.person('Bob')];
  for (const person of [ann, bob]) await deviceIs(person, 'ready');
  const group = await encryptedGroup('Board', ann, bob);
  await fixture.direct(ann, bob);
  const secret = await callEngine(ann, 'startSecretChat', bob.id);
  await goes(ann, `#/c/${secret}`);
  await ann.writes('a secret');
  await until(['a secret'], () => textsOf(ann, secret));
  for (const person of [ann, bob]) await goes(person, `#/c/${group}`);
  await ann.writes('minutes');
  await bob.sees('minutes');
  await attaches(bob, await sampleImage('dusk', 80, 50));
  await confirms(bob, 'Send');
  await until(1, async () => (await callEngine(ann, 'storageUsage')).files);

  await goes(ann, '#/settings/account');
  await button(ann.page, 'Export data').click();
  const { buffer } = await downloads(ann, () => button(ann.page, 'Download').click());
  const files = await unzip(new Blob([buffer]));
  const { chats } = JSON.parse(files.get('encrypted/index.json'));
  const pages = chats.map(({ directory }) => files.get(`encrypted/${directory}/1.html`));
  assert.match(pages.join(), /Board.*minutes.*files\/1-image.jpg/s);
  assert.match(pages.join(), /Bob \(Secret chat\).*a secret/s);
  assert.ok(files.has('you/1.json'), "the server's data is missing");
  const sha256 = (bytes) => createHash('sha256').update(bytes).digest('hex');
  const manifest = JSON.parse(files.get('manifest.json'));
  files.delete('manifest.json');
  assert.deepEqual(
    manifest.files.map(({ path, sha256 }) => [path, sha256]),
    [...files].map(([path, bytes]) => [path, sha256(bytes)]),
  );

  await button(ann.page, 'Delete account').click();
  await sheet(ann).getByText('Export them to keep a copy').waitFor();
  const saved = await downloads(ann, () => button(sheet(ann), 'Export encrypted chats').click());
  assert.ok((await unzip(new Blob([saved.buffer]))).has('encrypted/files/1-image.jpg'));
  await confirms(ann, 'Cancel');

  await upload(ann, { name: 'filler', buffer: randomBytes(950_000) });
  await goes(ann, '#/settings/encryption');
  await ann.page.getByRole('switch', { name: 'Back up encrypted chats' }).check();
  await ann.page.getByRole('alert').getByText('your storage on the server is full').waitFor();

  await ann.call('Accounts.StopExport', { request_id: 'stop' }); // A new device would warn of it.
  const phone = await addsDevice(fixture, ann);
  await phone.context.route('**/v1/files/*', (route) => route.fulfill({ body: 'corrupt' }));
  await callEngine(phone, 'unlock', await callEngine(ann, 'recoveryKey'));
  await button(phone.page, 'Restore').click();
  await phone.page.getByText('Some of the history is damaged').waitFor();
  await ann.page.getByRole('alert').getByText('Part of your backup is damaged').waitFor();
  await phone.context.unrouteAll();
  const { version } = await ann.call('Vault.Get', { name: 'backup' });
  await button(ann.page, 'Back up now').click();
  await until(true, async () => (await ann.call('Vault.Get', { name: 'backup' })).version > version);
  await ann.page
    .getByRole('alert')
    .getByText(/is full.*again\.$/)
    .waitFor();
  await button(phone.page, 'Restore').click();
  await phone.page.getByText(/^2 messages restored/).waitFor();
});
