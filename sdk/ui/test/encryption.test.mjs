// Tests the encryption screens in Chromium with both engines. Each talks to the other one.

import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { browserTest, browserTests } from '../../../web/test/browser-test.mjs';
import { encryptDirects, encryptionSettings } from '../../../web/test/encryption-fixture.mjs';
import { launch, shared, until, which } from '../../../web/test/fixture.mjs';
import { sampleImage } from '../../../web/test/samples.mjs';
import { Server } from '../../../web/test/server.mjs';
import { engineModule, sqlite } from '../../typescript/test/phone-modules.mjs';
import { AppUser, serveApp } from './fixture.mjs';

const stores = await mkdtemp(join(tmpdir(), 'kith-stores-'));
let site;

before(async () => {
  site = await serveApp();
  delete process.env.KITH_PACKAGES; // `kith key` would take it for a setting.
  shared.server = await Server.start(...encryptionSettings, encryptDirects, `origins=${site.origin}`);
  shared.browser = await launch(which('chromium-headless-shell') || which('chromium'));
});

after(async () => {
  await shared.stop();
  site?.close();
  await rm(stores, { recursive: true });
});

/** openDevice opens the app on a new device, and waits until its encryption has started. */
async function openDevice(fixture, user, engine, device = 'app') {
  const modules = {
    engine: await engineModule(site.sdk, join(stores, user.id, device)),
    sqlite: {
      async openDatabaseAsync(...args) {
        modules.database = await sqlite.openDatabaseAsync(...args);
      },
    },
  };
  const callModule = (module, method, ...args) => modules[module][method](...args);
  const owner = user.page ? Object.assign(Object.create(user), { errors: [] }) : user;
  if (owner !== user) fixture.people.push(owner);
  const app = await AppUser.open(site.origin, owner, { engine, device }, {}, {}, { callModule });
  await app.page.waitForFunction(() => ['ready', 'locked'].includes(globalThis.encryption?.status.value));
  return app;
}

for (const [engine, other] of [
  ['browser', 'native'],
  ['native', 'browser'],
]) {
  function engineTest(name, body) {
    browserTest(name, body);
    test(`${engine} engine: ${name}`, browserTests.pop().run);
  }

  async function openChat(fixture) {
    const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
    const [annsApp, bobsApp] = [await openDevice(fixture, ann, engine), await openDevice(fixture, bob, other)];
    await fixture.direct(ann, bob);
    await bobsApp.presses(/^Ann/);
    await bobsApp.writes('Hello');
    await annsApp.sees('Hello');
    return { ann, bob, annsApp, bobsApp };
  }

  engineTest('the recovery key links a second device, and restores the backup', async (fixture) => {
    const { ann, annsApp, bobsApp } = await openChat(fixture);
    await annsApp.sees(/^Save your recovery key/);
    await annsApp.checkScreen(`${engine}-key-notice`);
    await annsApp.presses('Show');
    const key = await annsApp.text(/^AGE-SECRET-KEY-/).innerText();
    await annsApp.checkScreen(`${engine}-key`);
    await annsApp.presses('I’ve saved it');
    await annsApp.sees('Hello');
    assert.equal(await annsApp.text(/^Save your recovery key/).count(), 0);
    await until(true, () => annsApp.page.evaluate(() => encryption.isRecoveryKeySaved()));
    await annsApp.page.evaluate(() => encryption.backUp());

    const tablet = await openDevice(fixture, ann, engine, 'tablet');
    await tablet.presses(/^Bob/);
    await tablet.writes('From my tablet');
    await tablet.checkScreen(`${engine}-locked-notice`);
    await tablet.presses('Link');
    const field = tablet.page.getByRole('textbox', { name: 'Recovery key' });
    await field.fill(await bobsApp.page.evaluate(() => encryption.recoveryKey()));
    await tablet.presses('Link device');
    await tablet.sees('That isn’t your recovery key.');
    await tablet.checkScreen(`${engine}-locked`);
    await field.fill(` ${key.toLowerCase()} `);
    await tablet.presses('Link device');
    await bobsApp.sees('From my tablet');
    await tablet.sees('Hello');
  });

  engineTest('a changed identity holds messages until the user accepts it', async (fixture) => {
    const { bob, annsApp } = await openChat(fixture);
    const newPhone = await openDevice(fixture, bob, other, 'new-phone');
    await newPhone.presses('Link');
    await newPhone.presses('I’ve lost my key');
    await newPhone.checkScreen(`${other}-reset`);
    await newPhone.presses('Reset');
    await newPhone.presses(/^Ann/);

    await annsApp.presses(/^Bob/);
    await annsApp.writes('Is that you?');
    await annsApp.sees('Your safety number with Bob has changed.');
    await annsApp.checkScreen(`${engine}-changed-notice`);
    await annsApp.presses('Review');
    await newPhone.presses('More');
    await newPhone.presses('Safety number');
    const numberOn = (app) => app.text(/^\d{5} \d{5} /).innerText();
    assert.equal(await numberOn(annsApp), await numberOn(newPhone));
    await annsApp.checkScreen(`${engine}-changed`);
    await newPhone.presses('Mark as verified');
    await newPhone.sees('Verified');
    await newPhone.presses('Back');
    assert.equal(await newPhone.text('Is that you?').count(), 0);
    await annsApp.presses('Accept');
    await newPhone.sees('Is that you?');
  });

  engineTest('a group shows its new members until the user acknowledges them', async (fixture) => {
    const { bob, annsApp, bobsApp } = await openChat(fixture);
    const conversation_id = await annsApp.page.evaluate(async () => {
      const request = { request_id: 'board', name: 'Board', encrypted: true, join_rule: 'OPEN' };
      return (await client.call('Groups.Create', request)).conversation_id;
    });
    await annsApp.presses(/^Board/);
    await annsApp.writes('Alone');
    await annsApp.page.getByRole('button', { name: /, Sent,/ }).waitFor();
    await bob.call('Groups.Join', { conversation_id });
    await annsApp.writes('Welcome');
    await annsApp.sees('1 person was given access to new messages.');
    await annsApp.checkScreen(`${engine}-members-notice`);
    await annsApp.presses('Review');
    await annsApp.sees(bob.id);
    await annsApp.checkScreen(`${engine}-members`);
    await annsApp.presses('OK');
    await annsApp.sees('Welcome');
    await until(0, () => annsApp.text(/given access/).count());
    await bobsApp.presses('Back');
    await bobsApp.sees('Ann: Welcome');
  });

  engineTest('photos, files, drafts and reports work in an encrypted chat', async (fixture) => {
    const { annsApp, bobsApp } = await openChat(fixture);
    await annsApp.presses(/^Bob/);
    await bobsApp.attaches('Choose a photo', await sampleImage('dawn', 900, 400));
    await bobsApp.page.getByRole('textbox', { name: 'Add a caption' }).fill('This morning');
    await bobsApp.presses('Send');
    await annsApp.page.waitForFunction(() => [...document.images].some((image) => image.naturalWidth === 900));

    await bobsApp.attaches('Choose a file', { name: 'tides.html', mimeType: 'text/html', buffer: Buffer.from('high') });
    const download = annsApp.page.waitForEvent('download');
    await annsApp.text('tides.html').click();
    assert.equal(await readFile(await (await download).path(), 'utf8'), 'high');

    await annsApp.chooses('Report', 'Hello');
    await annsApp.sees(/^Moderators will see/);
    await annsApp.page.evaluate(() => client.outbox.items.subscribe(([item]) => (globalThis.report ??= item)));
    await annsApp.presses('Spam');
    await annsApp.presses('Close');
    await annsApp.page.waitForFunction(() => globalThis.report && !client.outbox.items.value.length);
    assert.match(await annsApp.page.evaluate(() => report.request.decrypted[0].payload), /Hello/);

    await annsApp.field.fill('Unsent');
    await annsApp.presses('Back');
    await annsApp.presses(/^Bob/);
    await until('Unsent', () => annsApp.field.inputValue());
    const stored = await annsApp.page.evaluate(async () => JSON.stringify([...(await client.storage.read(''))]));
    assert.doesNotMatch(stored, /Unsent|Hello|This morning/);
  });
}
