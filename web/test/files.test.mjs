// Images, voice, videos and documents.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { axe, accessibilityViolations } from './accessibility.test.mjs';
import { fetchFile, sampleVideo, sampleImage, sampleAudio, upload } from './samples.mjs';
import { browserTest } from './browser-test.mjs';
import { shared, until } from './fixture.mjs';

const button = (within, name) => within.getByRole('button', { name, exact: typeof name === 'string' });
const sheet = (person) => person.page.getByRole('dialog');

async function chooses(person, files, click) {
  const [chooser] = await Promise.all([person.page.waitForEvent('filechooser'), click()]);
  await chooser.setFiles(files);
}

async function attaches(person, ...files) {
  await button(person.page, 'Add').click();
  await chooses(person, files, () => person.page.getByRole('menuitem', { name: 'Photo or video' }).click());
}

/** hands pastes or drops a file into the composer. */
const hands = (person, type, { name, mimeType, buffer }) =>
  person.field.evaluate(
    (field, [type, name, mimeType, bytes]) => {
      const data = new DataTransfer();
      data.items.add(new File([Uint8Array.from(atob(bytes), (c) => c.charCodeAt(0))], name, { type: mimeType }));
      const how = { bubbles: true, cancelable: true, clipboardData: data, dataTransfer: data };
      field.dispatchEvent(type === 'paste' ? new ClipboardEvent(type, how) : new DragEvent(type, how));
    },
    [type, name, mimeType, buffer.toString('base64')],
  );

async function sends(person, caption) {
  if (caption) await sheet(person).getByRole('textbox', { name: 'Caption' }).fill(caption);
  await button(sheet(person), 'Send').click();
  await sheet(person).waitFor({ state: 'detached' });
}

/** widths returns the widths of the downloaded images in a part of the page. */
const widths = (part) => part.locator('img[src^="blob:"]').evaluateAll((all) => all.map((image) => image.naturalWidth));

/** requestsOwnPhoto gives a user a photo, and waits until their page requests it. Avatars already on screen come first. */
async function requestsOwnPhoto(person) {
  const { ref } = await upload(person, await sampleImage('dawn', 300, 200));
  await Promise.all([
    person.page.waitForRequest((r) => r.url().includes(ref)),
    person.call('Profiles.Change', { request_id: 'photo', avatar: ref }),
  ]);
}

const history = async (person, conversation_id) =>
  (await person.call('Messages.History', { conversation_id })).events?.filter((e) => e.body.content) ?? [];

async function hasNoBarrier({ page }) {
  if (!(await page.evaluate(() => Boolean(globalThis.axe)))) await page.evaluate(await readFile(axe, 'utf8'));
  assert.deepEqual(await page.evaluate(accessibilityViolations), []);
}

async function saved(person, click) {
  const [download] = await Promise.all([person.page.waitForEvent('download'), click()]);
  return { name: download.suggestedFilename(), buffer: await readFile(await download.path()) };
}

/** blobsKept counts the messages whose files are in the browser's database. */
const blobsKept = (person) =>
  person.page.evaluate(
    (name) =>
      new Promise((resolve) => {
        indexedDB.open(name).onsuccess = ({ target: { result: db } }) => {
          db.transaction('rows').objectStore('rows').count(IDBKeyRange.bound('blobs:', 'blobs;')).onsuccess = (e) => {
            db.close();
            resolve(e.target.result);
          };
        };
      }),
    `kith/demo/${person.id}`,
  );

browserTest(
  'files: pictures that are chosen, pasted and dropped arrive, and are looked at one after the other',
  async (fixture) => {
    const [ann, bob] = [
      await fixture.person('Ann', { reducedMotion: 'reduce' }),
      await fixture.person('Bob', { reducedMotion: 'reduce', colorScheme: 'dark' }),
    ];
    const talk = await fixture.direct(ann, bob);
    const [dawn, cove, dusk] = [
      await sampleImage('dawn'),
      await sampleImage('cove', 600, 900),
      await sampleImage('dusk', 800, 500),
    ];
    const seq = await bob.says(talk, 'How was it?');
    await ann.opens('Bob');
    await ann.chooses(/^Reply$/, 'How was it?');
    await ann.begins('Like a mirror');
    await attaches(ann, dawn);
    await sends(ann);
    await bob.row('Photo · Like a mirror').waitFor();
    assert.equal((await history(bob, talk))[1].body.reply_to, seq);
    await until(['', true], () => ann.field.evaluate((field) => [field.value, field === document.activeElement]));

    await hands(ann, 'paste', cove);
    await button(sheet(ann), 'Remove cove.jpg').waitFor();
    await hands(ann, 'drop', dawn);
    await button(sheet(ann), 'Remove dawn.jpg').click();
    await hands(ann, 'dragenter', dusk);
    await ann.page.getByText('Drop files to send').waitFor();
    await hands(ann, 'drop', dusk);
    await ann.page.getByRole('dialog', { name: 'Send 2 photos' }).waitFor();
    await hasNoBarrier(ann);
    await sends(ann, 'Later');
    await bob.row('Album · Later').waitFor();

    let answer;
    const held = new Promise((resolve) => {
      answer = resolve;
    });
    await bob.context.route('**/v1/files/**', async (route) => {
      await held;
      await route.continue();
    });
    await bob.opens('Ann');
    const place = () => bob.log.getByText('How was it?').first().boundingBox();
    const before = await place();
    await until(3, () => bob.log.locator('img[src^="data:"]').count());
    answer();
    await until([1280, 213, 320], () => widths(bob.log));
    assert.deepEqual(await place(), before, 'text moved while images were loaded');
    await ann.edits('Later', 'In the evening');
    await bob.sees('In the evening');
    await hasNoBarrier(bob);

    await button(bob.log, 'Photo').first().click();
    await sheet(bob).getByText('Like a mirror').waitFor();
    await button(sheet(bob), 'Next').waitFor();
    await bob.page.keyboard.press('ArrowRight');
    await sheet(bob).getByText('In the evening').waitFor();
    await until([600], () => widths(sheet(bob)));
    await hasNoBarrier(bob);
    const address = await sheet(bob).locator('img').last().getAttribute('src');
    await ann.revokes('In the evening');
    await sheet(bob).waitFor({ state: 'detached' });
    assert.equal(
      await bob.page.evaluate(
        (src) =>
          Object.assign(new Image(), { src: `${src}#again` })
            .decode()
            .then(
              () => 'kept',
              () => 'gone',
            ),
        address,
      ),
      'gone',
    );
    bob.errors = bob.errors.filter((e) => !e.includes('ERR_FILE_NOT_FOUND')); // The check above caused this error.

    await bob.page.evaluate((to) => {
      location.hash = to;
    }, `#/c/${talk}/details`);
    await bob.page.getByRole('link', { name: 'Shared media' }).click();
    await until(1, () => button(bob.page.getByRole('region', { name: 'Shared media' }), 'Photo').count());
    await hasNoBarrier(bob);
    assert.equal(await blobsKept(ann), 0);
  },
);

browserTest(
  'files: what is no image goes as a document, byte for byte, and its owner can delete it',
  async (fixture) => {
    const { ann, bob, talk } = await fixture.chat();
    ann.refusals = [400, 410];
    const heic = { name: 'IMG_1.heic', mimeType: 'image/heic', buffer: Buffer.from('ftypheic') };
    await attaches(ann, heic);
    await sheet(ann).getByText('This will be sent as a file').waitFor();
    await sends(ann);
    assert.deepEqual(await saved(ann, () => button(ann.log, /^Download: IMG_1.heic/).click()), {
      name: heic.name,
      buffer: heic.buffer,
    });

    await attaches(ann, { name: 'scan.tif', mimeType: 'image/tiff', buffer: Buffer.from('II*\0'.padEnd(2000, '\0')) });
    await sends(ann);
    await ann.log.getByText('location data that cannot be removed').waitFor();
    await button(ann.log, 'Not sent').click();
    await ann.page.getByRole('menuitem', { name: 'Send original' }).click();
    await ann.page
      .locator('dialog', { hasText: 'including location data' })
      .getByRole('button', { name: 'Send', exact: true })
      .click();
    await until(['IMG_1.heic', 'scan.tif'], async () =>
      (await history(bob, talk)).map((e) => e.body.content.file.name),
    );

    await ann.page.evaluate(() => {
      location.hash = '#/settings/storage';
    });
    await button(ann.page, 'Delete scan.tif').waitFor();
    await ann.page.getByText('KB of 10 GB used').waitFor();
    await hasNoBarrier(ann);
    await button(ann.page, 'Delete scan.tif').click();
    await button(sheet(ann), 'Delete').click();
    await button(ann.page, 'Delete scan.tif').waitFor({ state: 'detached' });
    await ann.page.goBack();
    await button(ann.log, /^Download: scan.tif/).click();
    await ann.sees('This file was deleted');
  },
);

const testdata = async (name, mimeType) => ({
  name,
  mimeType,
  buffer: await readFile(new URL(`../../internal/media/testdata/${name}`, import.meta.url)),
});

/** meanError is the mean difference of two images, from 0 to 255, as the browser draws them at a small size. */
const meanError = (person, ...images) =>
  person.page.evaluate(
    async (images) => {
      const [a, b] = await Promise.all(
        images.map(async (base64) => {
          const image = Object.assign(new Image(), { src: `data:image/png;base64,${base64}` });
          await image.decode();
          const context = Object.assign(new OffscreenCanvas(32, 32).getContext('2d'), {
            imageSmoothingQuality: 'high',
          });
          context.drawImage(image, 0, 0, 32, 32);
          return context.getImageData(0, 0, 32, 32).data;
        }),
      );
      return a.reduce((sum, value, i) => sum + Math.abs(value - b[i]), 0) / (32 * 32 * 3);
    },
    images.map((image) => image.toString('base64')),
  );

browserTest(
  'files: unusual photos arrive as images with their colours, and only an original keeps its location',
  async (fixture) => {
    const { ann, bob, talk } = await fixture.chat();
    ann.refusals = [400, 413];
    const hasLocation = (bytes) => ['MM\0*', 'loci', '+12.3456'].some((text) => bytes.includes(text));
    let sent = 0;
    const deliver = async () => {
      await sends(ann);
      await until(++sent, async () => (await history(bob, talk)).length);
      const { seq, body } = (await history(bob, talk)).at(-1);
      const bytes = async ({ media }, size) =>
        Buffer.from(await (await fetchFile(bob, media.ref, talk, seq, size)).arrayBuffer());
      return { ...body.content, bytes };
    };
    const photos = [
      ...(await Promise.all(
        ['no-eoi', 'sampling', 'no-dht', 'large-profile'].map((name) => testdata(`${name}.jpg`, 'image/jpeg')),
      )),
      await testdata('gamma.png', 'image/png'),
      await testdata('gps.avif', 'image/avif'),
      { ...(await testdata('gps.avif', 'image/jpeg')), name: 'misnamed.jpg' },
    ];
    await attaches(ann, ...photos);
    let got = await deliver();
    for (const [i, { name, buffer }] of photos.entries()) {
      const { image } = got.album.items[i];
      assert.ok(!hasLocation(await got.bytes(image)), name);
      const error = await meanError(ann, buffer, await got.bytes(image, 'small'));
      assert.ok(error <= 3, `${name}: the mean error is ${error}`);
    }

    for (const original of [false, true]) {
      await attaches(ann, await testdata('gps.heic', 'image/heic'));
      await sheet(ann).getByRole('switch', { name: 'Send original' }).setChecked(original);
      got = await deliver();
      assert.equal(hasLocation(await got.bytes(got.file)), original);
    }

    await attaches(ann, await sampleImage('dawn', 9248, 6936));
    const { image } = await deliver();
    assert.deepEqual([image.width, image.height], [4619, 3464]);
  },
);

browserTest('files: a voice message is recorded and played, one at a time', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann', { permissions: ['microphone'] }), await fixture.person('Bob')];
  const talk = await fixture.direct(ann, bob);
  await ann.call('Messages.Send', {
    conversation_id: talk,
    content: { voice: { media: await upload(ann, sampleAudio(60)), duration_ms: 60_000 } },
  });
  await ann.opens('Bob');
  await bob.opens('Ann');
  await button(ann.page, 'Record voice message').click();
  await ann.page.getByRole('timer').waitFor();
  await ann.page.keyboard.press('Escape');
  await button(ann.page, 'Record voice message').click();
  await ann.page
    .getByRole('timer')
    .getByText(/0:(0[2-9]|[1-5])/)
    .waitFor();
  await hasNoBarrier(ann);
  await ann.page.keyboard.press('Enter');
  await until(2, async () => (await history(bob, talk)).length);
  const { duration_ms, waveform } = (await history(bob, talk))[1].body.content.voice;
  assert.ok(duration_ms >= 2000);
  assert.equal(Math.max(...Buffer.from(waveform, 'base64')), 255);

  const [long, recorded] = [0, 1].map((i) => bob.log.getByRole('group', { name: 'Voice message' }).nth(i));
  const position = async (voice) => Number(await voice.getByRole('slider').inputValue());
  await long.getByRole('slider').fill('30000');
  await button(long, 'Play').click();
  await until(true, async () => (await position(long)) > 30_100);
  await button(long, 'Speed: 1×').click();
  await button(long, 'Speed: 1.5×').waitFor();
  await button(recorded, 'Play').click();
  await until(true, async () => (await position(recorded)) > 0);
  await button(long, 'Play').waitFor();
  assert.ok((await position(long)) < 60_000 && (await position(long)) > 30_000, 'it was paused, and has not ended');

  await button(ann.page, 'Record voice message').click();
  await ann.page
    .getByRole('timer')
    .getByText(/0:(0[1-9]|[1-5])/)
    .waitFor();
  await ann.page.goBack();
  await ann.row('Bob').getByText('Draft').waitFor();
  await ann.row('Bob').click();
  const recorder = ann.page.getByRole('group', { name: 'Recording' });
  await button(recorder, 'Play').click();
  await until(true, async () => (await position(recorder)) > 0);
  const before = Number(await recorder.getByRole('slider').getAttribute('max'));
  await button(recorder, 'Resume recording').click();
  await until(true, async () => Number((await recorder.getByRole('timer').innerText()).slice(-2)) > before / 1000 + 1);
  await button(recorder, 'Pause recording').click();
  await button(recorder, 'Send recording').click();
  await until(3, async () => (await history(bob, talk)).length);
  const { body, seq } = (await history(bob, talk))[2];
  const file = { ref: body.content.voice.media.ref, conversation_id: talk, seq };
  const seconds = await bob.page.evaluate(
    async (path) => (await new AudioContext().decodeAudioData(await (await fetch(path)).arrayBuffer())).duration,
    (await bob.call('Files.Link', { file })).path,
  );
  assert.ok(seconds > before / 1000 + 0.5, 'the file has the audio from before and after the pause');
});

browserTest(
  'files: a video arrives once and whole over a connection that breaks, with a reload and a second tab',
  async (fixture) => {
    const [ann, bob] = [await fixture.person('Ann'), await fixture.person('Bob')];
    const talk = await fixture.direct(ann, bob);
    const sample = await sampleVideo(40e6);
    await ann.opens('Bob');
    await bob.opens('Ann');
    await ann.installWorker();
    const path = join(shared.server.dir, sample.name); // Playwright is slow with large buffers, so pass a file.
    await writeFile(path, sample.buffer);
    await attaches(ann, path);
    const breaks = async () => {
      ann.link.cutAfter(9e6);
      ann.link.restore();
      await until('cut', () => ann.link.state);
    };
    await Promise.all([breaks(), sends(ann, 'The whole morning')]);
    await ann.log.getByRole('progressbar').waitFor();
    await breaks();

    await ann.context.route('**/v1/uploads/*', (route) => route.fulfill({ status: 507 }));
    ann.refusals = [409, 423, 507];
    ann.link.restore();
    await ann.writes('It is on its way');
    await ann.sees('It is on its way');
    await ann.page.reload();
    await ann.sees('The whole morning');
    const first = ann.page;
    await ann.opensApp();
    await ann.opens('Bob');
    await Promise.all([breaks(), ann.context.unrouteAll()]);
    ann.link.restore();
    await bob.sees('The whole morning');
    await bob.sees('It is on its way');
    for (const page of [first, ann.page])
      await until([0, 1], async () => [
        await page.getByRole('progressbar').count(),
        await page.getByRole('log').getByText('The whole morning').count(),
      ]);

    const [{ video }, ...more] = (await history(bob, talk)).map((event) => event.body.content);
    assert.deepEqual([more.length, video.width, video.poster.width, video.duration_ms > 0], [1, 640, 640, true]);
    assert.equal((await ann.call('Files.List')).files.length, 2, 'the film and its poster are each uploaded once');
    assert.ok(ann.link.sent < 1.6 * sample.buffer.length, `${ann.link.sent} bytes were sent: it began anew`);
    await until(0, () => blobsKept(ann));

    bob.refusals = [401];
    await bob.context.route('**/v1/files/*link=*', (route) => route.fulfill({ status: 401 }), { times: 1 });
    await button(bob.log, /^Video/).click();
    await until(true, () =>
      sheet(bob)
        .locator('video')
        .evaluate((v) => v.currentTime > 0),
    );
    const { buffer } = await saved(bob, () => button(sheet(bob), 'Download').click());
    // The server has removed the header's metadata.
    assert.ok(sample.buffer.subarray(200).equals(buffer.subarray(200)));
  },
);

browserTest(
  'files: an upload that is cancelled leaves nothing behind, and signing out takes waiting files off the device',
  async (fixture) => {
    const { ann, bob, talk } = await fixture.chat();
    await ann.context.route('**/v1/uploads/*', () => {});
    const sample = await sampleImage('dawn', 300, 200);
    await attaches(ann, sample);
    await sends(ann);
    await until([1, 1], async () => [await blobsKept(ann), (await ann.call('Files.List')).files?.length]);
    await button(ann.log, 'Cancel upload').click();
    await until([0, undefined], async () => [await blobsKept(ann), (await ann.call('Files.List')).files]);
    assert.equal(await button(ann.log, 'Photo').count(), 0);
    assert.deepEqual(await history(bob, talk), []);

    await attaches(ann, sample);
    await sends(ann);
    await until(1, () => blobsKept(ann));
    await ann.page.getByRole('link', { name: 'Settings' }).click();
    await button(ann.page, 'Sign out').click();
    await Promise.all([ann.page.waitForEvent('load'), button(sheet(ann), 'Sign out').click()]);
    assert.deepEqual(await ann.page.evaluate(() => indexedDB.databases()), []);
  },
);

browserTest(
  'files: a picture that is being checked appears by itself, one that could not be loaded can be tried again, and a deleted one goes',
  async (fixture) => {
    const { ann, bob, talk } = await fixture.chat();
    ann.refusals = [409, 410, 503];
    let answer = { status: 409, json: { code: 'conflict' } };
    await ann.context.route('**/v1/files/**', (route) => (answer ? route.fulfill(answer) : route.continue()));
    await bob.call('Messages.Send', {
      conversation_id: talk,
      content: { image: { media: await upload(bob, await sampleImage('dawn', 300, 200)) } },
    });
    await ann.sees('Under review…');
    answer = { status: 503, json: { code: 'overloaded' } };
    await button(ann.log, /Couldn’t load/).click();
    answer = undefined;
    await until([300], () => widths(ann.log));

    const [
      {
        body: {
          content: { image },
        },
      },
    ] = await history(bob, talk);
    await bob.call('Messages.Send', {
      conversation_id: talk,
      content: { album: { items: [{ image }, { image: { media: { ref: 'elsewhere' } } }] } },
    });
    await button(ann.log, 'Photo: Unsupported attachment').waitFor();
    await until([300, 300], () => widths(ann.log));
    await bob.call('Files.Delete', { request_id: 'gone', ref: image.media.ref });
    await ann.page.goBack();
    await ann.opens('Bob');
    await until([2, []], async () => [
      await button(ann.log, 'Photo: This file was deleted').count(),
      await widths(ann.log),
    ]);
  },
);

browserTest('files: photos and texts that were queued offline arrive in order', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  await attaches(ann, await sampleImage('dawn', 300, 200)); // Loads the code that sends files.
  await ann.goesOffline();
  await sends(ann, 'one');
  await ann.writes('two');
  await attaches(ann, await sampleImage('dusk', 300, 200));
  await sends(ann, 'three');
  await ann.writes('four');
  await ann.sees('four');
  ann.link.restore();
  const texts = async () =>
    (await history(bob, talk)).map(({ body: { content } }) => content.text?.text ?? content.image.caption);
  await until(4, async () => (await texts()).length);
  assert.deepEqual(await texts(), ['one', 'two', 'three', 'four']);
});

browserTest('files: who is removed from a group cannot fetch them', async (fixture) => {
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.person('Bob')];
  const conversation_id = await fixture.group('Paddle', ann, bob);
  const media = await upload(ann, await sampleImage('dawn'));
  const { seq } = await ann.call('Messages.Send', { conversation_id, content: { image: { media } } });
  await bob.opens('Paddle');
  await button(bob.log, 'Photo').click();
  await until([1280], async () => (await widths(sheet(bob))).slice(0, 1));
  const { path } = await bob.call('Files.Link', { file: { ...media, conversation_id, seq } });
  bob.refusals = [403];
  await ann.call('Groups.Remove', { request_id: 'out', conversation_id, user_id: bob.id });
  assert.equal((await fetchFile(bob, media.ref, conversation_id, seq)).status, 403);
  assert.equal(await bob.page.evaluate(async (path) => (await fetch(path)).status, path), 403);
  await until([], () => widths(bob.page));
});

browserTest('files: an image that opens once does so once, and its sender does not learn when', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.person('Bob')];
  await fixture.direct(ann, bob);
  await ann.opens('Bob');
  await bob.opens('Ann');
  await attaches(ann, await sampleImage('night', 1600, 900));
  await sheet(ann).getByRole('switch', { name: 'View once' }).check();
  await hands(ann, 'paste', await sampleImage('dawn', 300, 200));
  await sheet(ann).getByText('View once works only for a single photo').waitFor();
  assert.ok(await button(sheet(ann), 'Send').isDisabled());
  await button(sheet(ann), 'Remove dawn.jpg').click();
  await sends(ann);

  await bob.context.route('**/v1/files/**', () => {}); // The download stalls, and Bob gives up.
  await button(bob.log, /^Open view-once photo/).click();
  await sheet(bob).getByText('Loading…').waitFor();
  await bob.page.keyboard.press('Escape');
  await bob.page.reload();
  await bob.context.unrouteAll();
  await button(bob.log, /^Open view-once photo/).click();
  await until([1280], () => widths(sheet(bob)));
  assert.equal(await button(sheet(bob), 'Download').count(), 0);
  await bob.page.keyboard.press('Escape');
  await bob.sees('No longer available');
  await bob.page.reload();
  await bob.sees('No longer available');
  await bob.installWorker();
  bob.link.cut();
  await bob.page.reload();
  await bob.sees('No longer available');
  await ann.log.getByText('View once').click({ button: 'right' });
  await ann.page.getByRole('menuitem', { name: 'Reply', exact: true }).waitFor();
  assert.equal(await ann.page.getByRole('menuitem', { name: /Forward|Edit/ }).count(), 0);
  assert.deepEqual(await widths(ann.log), []);
});

browserTest(
  'files: a photo becomes the picture of a profile, which is not loaded for somebody who has not accepted a request',
  async (fixture) => {
    const [ann, bob] = [await fixture.person('Ann'), await fixture.person('Bob')];
    const talk = await fixture.direct(ann, bob);
    await ann.says(talk, 'hello');
    await ann.page.evaluate(() => {
      location.hash = '#/settings/profile';
    });
    await button(ann.page, 'Change photo').click();
    await chooses(ann, await sampleImage('dawn'), () => button(sheet(ann), 'Upload a photo').click());
    await sheet(ann).getByRole('slider').fill('2');
    await hasNoBarrier(ann);
    await button(sheet(ann), 'Save').click();
    await until(1, async () => (await widths(ann.page.getByRole('navigation', { name: 'Kith' }))).length);
    await bob.opens('Ann');
    await until([320], () => widths(bob.row('Ann')));

    const eve = await fixture.apiUser('Eve');
    const media = await upload(eve, await sampleImage('dusk', 300, 200));
    await eve.call('Profiles.Change', { request_id: 'photo', avatar: media.ref });
    const loaded = [];
    bob.context.on('request', (r) => {
      if (r.url().includes(media.ref)) loaded.push(r.url());
    });
    const { conversation_id } = await eve.call('Directs.Open', { user_id: bob.id });
    await eve.call('Messages.Send', { conversation_id, content: { image: { media } } });
    await button(bob.chats, 'Requests 1').click();
    await bob.row('Eve').waitFor();
    const opensFiles = (chat) =>
      bob.page.evaluate((to) => {
        location.hash = to;
      }, `#/c/${chat}/files`);
    const mediaTab = button(bob.page, 'Media');
    await opensFiles(talk); // Loads the panel's code, so that it could appear at once for Eve's request.
    await mediaTab.waitFor();
    await opensFiles(conversation_id);
    await bob.page.getByRole('region', { name: 'Eve' }).getByRole('log').getByText('Photo').waitFor();
    await requestsOwnPhoto(bob);
    assert.equal(await mediaTab.count(), 0);
    assert.deepEqual(loaded, []);
    await bob.opens('Eve');
    await bob.writes('hello');
    await until(1, async () => (await widths(bob.row('Eve'))).length);
  },
);

browserTest(
  'files: the photo of a stranger is not loaded when they are blocked, or take their request back',
  async (fixture) => {
    const [bob, eve, zed, ann] = [
      await fixture.person('Bob'),
      await fixture.apiUser('Eve'),
      await fixture.apiUser('Zed'),
      await fixture.apiUser('Ann'),
    ];
    const photos = new Map();
    for (const who of [eve, zed, ann]) {
      const { ref } = await upload(who, await sampleImage('dusk', 300, 200));
      await who.call('Profiles.Change', { request_id: 'photo', avatar: ref });
      photos.set(ref, who.name);
    }
    const loaded = new Set();
    bob.context.on('request', (r) => {
      for (const [ref, name] of photos) if (r.url().includes(ref)) loaded.add(name);
    });
    const goes = (to) =>
      bob.page.evaluate((to) => {
        location.hash = to;
      }, to);

    await zed.call('Friends.SendRequest', { request_id: 'ask', user_id: bob.id });
    await goes('#/people');
    await button(bob.page, 'Requests 1').click();
    await bob.page.getByRole('region', { name: 'People' }).getByRole('link', { name: 'Zed' }).click();
    await button(bob.page, 'Block').waitFor();
    await button(bob.page, /^Accept/)
      .first()
      .waitFor();
    await zed.call('Friends.Withdraw', { request_id: 'back', user_id: bob.id });
    await until(0, () => button(bob.page, /^Accept/).count());
    await goes('#/');
    await bob.chats.waitFor();
    await goes(`#/people/${zed.id}`); // Renders Zed's avatar again, after he has withdrawn his request.
    await button(bob.page, 'Block').waitFor();

    const { conversation_id } = await eve.call('Directs.Open', { user_id: bob.id });
    await eve.says(conversation_id, 'hello');
    await goes('#/');
    await button(bob.chats, 'Requests 1').click();
    await bob.opens('Eve');
    await button(bob.page, 'Block').click();
    await button(sheet(bob), 'Block').click();
    await goes('#/settings/privacy');
    await button(bob.page, /^Blocked users/).click();
    await button(sheet(bob), /^Unblock/)
      .getByText('Eve')
      .waitFor({ state: 'attached' });
    await bob.page.keyboard.press('Escape');

    await goes(`#/people/${ann.id}`); // Any request for the other photos would precede the request for Ann's.
    await until(true, () => loaded.has('Ann'));
    assert.deepEqual([...loaded], ['Ann']);
  },
);

browserTest(
  'files: the photo of somebody who asks to join is loaded when they are let in, and stays if they ask for more',
  async (fixture) => {
    const [bob, zed] = [await fixture.person('Bob'), await fixture.apiUser('Zed')];
    const { ref } = await upload(zed, await sampleImage('dusk', 300, 200));
    await zed.call('Profiles.Change', { request_id: 'photo', avatar: ref });
    let loaded = false;
    bob.context.on('request', (r) => {
      loaded ||= r.url().includes(ref);
    });
    const goes = (to) =>
      bob.page.evaluate((to) => {
        location.hash = to;
      }, to);
    const { conversation_id } = await bob.call('Groups.Create', {
      request_id: 'club',
      name: 'Club',
      join_rule: 'BY_REQUEST',
    });
    await bob.isIn(conversation_id);
    await zed.call('Groups.AskToJoin', { conversation_id });
    await goes(`#/c/${conversation_id}/details`);
    await button(bob.page, /^Requests/)
      .last()
      .click();
    await button(bob.page, 'Decline Zed').waitFor();
    await requestsOwnPhoto(bob);
    assert.ok(!loaded);
    await button(bob.page, 'Approve Zed').click();
    await zed.isIn(conversation_id);
    await zed.says(conversation_id, 'hello');
    await bob.page.keyboard.press('Escape');
    await goes(`#/c/${conversation_id}`);
    await until(1, async () => (await widths(bob.log)).length);
    await zed.call('Friends.SendRequest', { request_id: 'ask', user_id: bob.id });
    await bob.page.getByRole('link', { name: /^People 1/ }).waitFor();
    assert.equal((await widths(bob.log)).length, 1);
  },
);

browserTest('files: an audio file plays in the chat', async (fixture) => {
  const { ann } = await fixture.chat();
  await hands(ann, 'drop', sampleAudio(90));
  await sends(ann);
  const player = ann.log.getByRole('group', { name: 'sound.wav' });
  await button(player, 'Play').click();
  await player.getByRole('slider').fill('60');
  await player.getByText(/1:(0[1-9]|[12])/).waitFor();
  await button(player, 'Pause').click();
  await button(player, 'Play').waitFor();
  await fixture.screenshot(ann, 'audio-player');
});
