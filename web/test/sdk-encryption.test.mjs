// Tests @kith/sdk/encryption as an app gets it: packed, installed into an empty project, and bundled by Vite.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { browserTest } from './browser-test.mjs';
import { encryptDirects, useEncryption } from './encryption-fixture.mjs';
import { shared, until } from './fixture.mjs';

const sdk = join(import.meta.dirname, '../../sdk/typescript');

/** Every text, file and file name contains this word, which must never reach the server. */
const marker = 'confidential';

/** serveApp follows ENCRYPTION.md. The app at /plain.html is the same, without the plugin. */
async function serveApp(t) {
  const root = await mkdtemp(join(tmpdir(), 'kith-app-'));
  t.after(() => rm(root, { recursive: true }));
  const run = (program, ...args) => promisify(execFile)(program, args, { cwd: root });
  const guide = await readFile(join(sdk, 'ENCRYPTION.md'), 'utf8');
  const setup = /```js\n(.*?)```/s.exec(guide)[1];
  const page = (code) => `<script type="module">${code}Object.assign(window, { kith, encryption });</script>`;
  await writeFile(join(root, 'package.json'), '{}');
  await writeFile(join(root, 'index.html'), page(setup));
  await writeFile(join(root, 'plain.html'), page(setup.replace('[encryption]', '[]')));
  await run(join(sdk, 'pack'), '0.1.0', root);
  await run(
    'npm',
    'install',
    '--prefer-offline',
    '--no-audit',
    './kith_0.1.0_sdk_typescript.tgz',
    .../^npm install (.*)/m.exec(guide)[1].split(' '),
  );
  const inNode = run('node', '-e', 'import("@kith/sdk/encryption").then((m) => m.createEncryption())');
  await assert.rejects(inNode, /encryption_unavailable/);

  const { build, preview } = await import('vite');
  const config = { root, configFile: false, logLevel: 'error' };
  const input = ['index.html', 'plain.html'].map((name) => join(root, name));
  await build({ ...config, build: { rollupOptions: { input }, reportCompressedSize: false } });
  const server = await preview({ ...config, preview: { host: '127.0.0.1', port: 0 } });
  t.after(() => server.close());
  return `http://127.0.0.1:${server.httpServer.address().port}`;
}

/** Device is the app in its own browser profile. */
class Device {
  sent = [];
  errors = [];

  async open() {
    this.page = await this.context.newPage();
    this.page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => this.sent.push(String(payload))));
    this.page.on('request', (request) => this.sent.push(request.url() + request.postData()));
    this.page.on('pageerror', (error) => this.errors.push(error));
    await this.page.goto(this.address);
    await this.sees('online', () => window.kith?.status.value);
  }

  run(code, argument) {
    return this.page.evaluate(code, argument);
  }

  sees(want, code, argument) {
    return until(want, () => this.run(code, argument));
  }

  is(status) {
    return this.sees(status, () => encryption.status.value);
  }

  sends(chat, text) {
    return this.run(([chat, text]) => kith.send(chat, text), [chat, `${marker} ${text}`]);
  }

  /** shows waits until a timeline has these texts, file names, placeholders or errors. */
  shows(chat, ...want) {
    const read = (chat) =>
      kith
        .timeline(chat)
        .messages.value.map((m) =>
          m.status === 'sent'
            ? (m.placeholder ?? (m.content.file?.name ?? m.text).split(' ')[1])
            : (m.error?.reason ?? m.status),
        );
    return this.sees(want, read, chat);
  }
}

browserTest(
  'encryption: apps with the packed SDK chat, restart, link a device and restore a backup',
  async (fixture, t) => {
    const origin = await serveApp(t);
    await useEncryption(fixture, encryptDirects, `origins=${origin}`);
    const devices = [];
    async function start(user, name, path = '/') {
      const context = await shared.context();
      t.after(() => context.close());
      await context.addInitScript(
        ([url, token]) => Object.assign(window, { url, getToken: async () => token }),
        [`http://127.0.0.1:${fixture.server.port}`, fixture.server.token(user, name)],
      );
      const device = Object.assign(new Device(), { context, user, address: origin + path });
      devices.push(device);
      await device.open();
      return device;
    }
    const [annId, bobId, catId] = await Promise.all(
      ['Ann', 'Bob', 'Cat'].map(async (name) => (await fixture.apiUser(name)).id),
    );
    const [ann, bob] = await Promise.all([start(annId, 'laptop'), start(bobId, 'laptop')]);
    await Promise.all([ann.is('ready'), bob.is('ready')]);

    const chat = await sendsBeforeSync(ann, bobId);
    await bob.shows(chat, 'first');
    await bob.run((user) => kith.openDirect(user), annId);
    await sendsPhoto(bob, ann, chat);
    await restarts(ann, bob, chat);

    const { number } = await ann.run((user) => encryption.safety(user), bobId);
    await bob.run(([user, number]) => encryption.setVerified(user, number, true), [annId, number]);
    await bob.sees('verified', (user) => encryption.trust.value.get(user), annId);

    // A new device is entitled to unacknowledged messages, so wait until the server has erased the last one.
    await until(undefined, async () => {
      const { events } = await fixture.people[0].call('Messages.History', { conversation_id: chat });
      return events.at(-1).body.content.encrypted.ciphertext;
    });
    await linksAndRestores(ann, await start(annId, 'phone'), chat);
    await lacksPlugin(await start(bobId, 'plain', '/plain.html'), ann, chat, catId);

    const sent = devices.flatMap((device) => device.sent);
    assert.ok(sent.some((data) => data.includes('ciphertext')));
    assert.deepEqual(
      sent.filter((data) => data.includes(marker) || data.includes('_id":-')),
      [],
    );
    assert.deepEqual(
      devices.flatMap((device) => device.errors),
      [],
    );
  },
);

/** sendsBeforeSync writes to a new direct chat before the client has learned that it is encrypted. */
const sendsBeforeSync = (device, user) =>
  device.run(
    async ([user, text]) => {
      const chat = await kith.openDirect(user);
      await kith.send(chat, text);
      return chat;
    },
    [user, `${marker} first`],
  );

async function sendsPhoto(from, to, chat) {
  await from.run(
    async ([chat, marker]) => {
      const photo = await new OffscreenCanvas(30, 20).getContext('2d').canvas.convertToBlob({ type: 'image/jpeg' });
      await kith.sendFile(chat, new File([photo, 'location'], `${marker} photo`));
    },
    [chat, marker],
  );
  await to.shows(chat, 'first', 'photo');
  const received = await to.run(async (chat) => {
    const { seq, content } = kith.timeline(chat).messages.value.at(-1);
    const file = await kith.download({ ref: content.file.media.ref, conversation_id: chat, seq });
    return { width: (await createImageBitmap(file)).width, hasMetadata: (await file.text()).includes('location') };
  }, chat);
  assert.deepEqual(received, { width: 30, hasMetadata: false });
}

async function restarts(ann, bob, chat) {
  const annsSecret = await ann.run((user) => encryption.startSecretChat(user), bob.user);
  await ann.sends(annsSecret, 'secret');
  await bob.sees(1, () => kith.chats.value.find(({ id }) => id < 0)?.unread);
  const bobsSecret = await bob.run(() => kith.chats.value.find(({ id }) => id < 0).id);
  await bob.page.close();
  for (const id of [chat, annsSecret]) await ann.sends(id, 'missed');
  await ann.run(() => kith.outbox.flush());
  await bob.open();
  await bob.shows(chat, 'first', 'photo', 'missed');
  await bob.shows(bobsSecret, 'secret', 'missed');

  // A second tab takes the engine over when the first tab's client closes.
  const firstTab = bob.page;
  await bob.open();
  await firstTab.evaluate(() => kith.close());
  await bob.sends(bobsSecret, 'back');
  await ann.shows(annsSecret, 'secret', 'missed', 'back');
}

async function linksAndRestores(laptop, phone, chat) {
  await laptop.run(() => encryption.markRecoveryKeySaved().then(() => encryption.backUp()));
  await phone.is('locked');
  const request = await phone.run(() => encryption.requestLink());
  const approve = ({ link, code }) => encryption.approveLink(link, code).catch((error) => error.reason);
  assert.equal(await laptop.run(approve, { ...request, code: 'wrong' }), 'invalid_link');
  await laptop.run(approve, request);
  await phone.is('ready');
  await phone.shows(chat, 'before_link', 'before_link', 'before_link');
  assert.equal(await phone.run(() => encryption.restoreBackup()), 3);
  await phone.shows(chat, 'first', 'photo', 'missed');
  await phone.run(() => encryption.deleteBackup());
  assert.equal(await phone.run(() => encryption.restoreBackup().catch((error) => error.code)), 'not_found');
  await phone.run(() => kith.signOut());
  await phone.sees(['kith'], async () => (await indexedDB.databases()).map(({ name }) => name));
}

async function lacksPlugin(plain, peer, chat, stranger) {
  await plain.shows(chat, ...Array(3).fill('encrypted'));
  await peer.sends(chat, 'live');
  await plain.shows(chat, ...Array(4).fill('encrypted'));
  const send = ([chat, text]) => kith.send(chat, text).catch((error) => error.reason);
  assert.equal(await plain.run(send, [chat, marker]), 'encryption_required');
  const sendFile = ([chat, name]) => kith.sendFile(chat, new File([name], name)).catch((error) => error.reason);
  assert.equal(await plain.run(sendFile, [chat, marker]), 'encryption_required');
  await plain.shows(await sendsBeforeSync(plain, stranger), 'encryption_required');
}
