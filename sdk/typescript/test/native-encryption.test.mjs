// Tests the native engine's stores in Node.js, and in React Native with stand-ins for a phone's modules. The conformance
// suite covers chats.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { encryptDirects, encryptionSettings } from '../../../web/test/encryption-fixture.mjs';
import { until } from '../../../web/test/fixture.mjs';
import { Server } from '../../../web/test/server.mjs';
import { engineModule, sqlite } from './phone-modules.mjs';

const root = await mkdtemp(join(tmpdir(), 'kith-native-'));
const run = (program, ...args) => promisify(execFile)(program, args, { cwd: root });
const sdk = join(root, 'package');
const load = (name) => import(join(sdk, 'dist', name));
let server, url;
let users = 0;

before(async () => {
  server = await Server.start(...encryptionSettings, encryptDirects);
  url = `http://127.0.0.1:${server.port}`;
  const releaseDir = process.env.TEST_RELEASE_DIR;
  if (!releaseDir) await run(join(import.meta.dirname, '../pack'), '0.1.0', root);
  const packages = resolve(releaseDir || root);
  const tarball = (await readdir(packages)).find((name) => name.endsWith('_sdk_typescript.tgz'));
  await run('tar', '-xzf', join(packages, tarball));
  await symlink(join(import.meta.dirname, '../node_modules'), join(sdk, 'node_modules'));
});

after(async () => {
  await server?.stop();
  await rm(root, { recursive: true });
});

/** Each platform returns the functions of its entry point, for a directory and a key. */
const platforms = {
  async node(directory, key) {
    const entry = await load('node/encryption.js');
    return {
      create: () => entry.createEncryption({ directory, key }),
      preview: (request) => entry.previewMessage({ directory, key, ...request }),
    };
  },
  async 'react-native'(directory, key) {
    const entry = await load('react-native/encryption.js');
    const options = { module: await engineModule(sdk, directory), sqlite, name: 'test', getKey: async () => key };
    return {
      create: () => entry.createEncryption(options),
      preview: (request) => entry.previewMessage(options, request),
    };
  },
};

class Device {
  user = `user${++users}`;
  directory = join(root, this.user);
  token = server.token(this.user, 'phone');
  key = randomBytes(32);

  constructor(t, platform) {
    this.t = t;
    this.entry = (key = this.key) => platforms[platform](this.directory, key);
  }

  async open(key) {
    const { KithClient } = await load('node/index.js');
    this.encryption = (await this.entry(key)).create();
    this.errors = [];
    const onError = (error) => error.code === 'storage' && this.errors.push(error.reason);
    const kith = await KithClient.open({ url, token: this.token, plugins: [this.encryption], onError });
    this.t.after(() => kith.close());
    this.kith = kith;
    await until(false, () => this.encryption.status.value === 'starting' && !this.errors.length);
    return this;
  }

  async shows(chat, ...want) {
    const { messages, close } = this.kith.timeline(chat);
    const sent = () => messages.value.filter(({ seq }) => seq);
    await until(want, () => sent().map(({ text, content }) => content.file?.name ?? text));
    const shown = sent();
    close();
    return shown;
  }

  /** files returns the content of the store's files, by path. */
  async files() {
    const entries = await readdir(this.directory, { recursive: true, withFileTypes: true });
    const paths = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
    return new Map(await Promise.all(paths.map(async (path) => [path, await readFile(path)])));
  }
}

for (const platform of Object.keys(platforms))
  describe(platform, () => {
    async function twoUsers(t) {
      const [ann, bob] = [await new Device(t, platform).open(), await new Device(t, 'node').open()];
      const chat = await ann.kith.openDirect(bob.user);
      await bob.kith.openDirect(ann.user);
      await bob.kith.send(chat, 'confidential');
      await ann.shows(chat, 'confidential');
      return { ann, bob, chat };
    }

    test('texts and files survive a restart, are stored encrypted, and go with a sign-out', async (t) => {
      const { ann, bob, chat } = await twoUsers(t);
      const bytes = Buffer.from(`confidential${randomBytes(1_200_000).toString('hex')}`);
      await ann.kith.sendFile(chat, bytes, { name: 'sent' });
      const [, { content }] = await bob.shows(chat, 'confidential', 'sent');
      const received = await bob.kith.download({ ref: content.file.media.ref });
      assert.ok(bytes.equals(await received.bytes()));
      await bob.kith.sendFile(chat, received, { name: 'returned' });
      await ann.shows(chat, 'confidential', 'sent', 'returned');

      await ann.kith.close();
      assert.doesNotMatch([...(await ann.files()).values()].join(), /confidential/);
      await ann.open();
      for (const { content } of (await ann.shows(chat, 'confidential', 'sent', 'returned')).slice(1)) {
        const { size, read } = await ann.encryption.openFile(content.file.media.ref);
        assert.ok(bytes.subarray(5).equals(await read(5, size + 1)));
      }
      await ann.kith.signOut();
      assert.deepEqual(await readdir(ann.directory), []);
    });

    test('a second client and a wrong key are refused, and change nothing', async (t) => {
      const { ann, chat } = await twoUsers(t);
      await assert.rejects(ann.open(), { code: 'storage', reason: 'store_in_use' });
      await ann.kith.close();
      await ann.open(randomBytes(32));
      assert.deepEqual(ann.errors, ['wrong_store_key']);
      await assert.rejects(ann.kith.call('Dialogs.List', {}), { code: 'storage', reason: 'wrong_store_key' });
      await ann.kith.close();
      await assert.rejects(ann.open(new Uint8Array()), { code: 'invalid' });
      await (await ann.open()).shows(chat, 'confidential');
    });

    test('a corrupt store is not repaired, and a sign-out deletes it', async (t) => {
      const ann = await new Device(t, platform).open();
      await ann.kith.close();
      for (const [path, bytes] of await ann.files()) await writeFile(path, bytes.fill('?', 30, bytes.length >> 1));
      await (await ann.open()).kith.close();
      assert.deepEqual((await ann.open()).errors, ['store_corrupt']);
      await ann.kith.signOut();
      assert.deepEqual(await readdir(ann.directory), []);
    });

    test('a sign-out without a token deletes the store of `userId`, unless it is in use', async (t) => {
      const { KithClient } = await load('node/index.js');
      const ann = await new Device(t, platform).open();
      async function signOut(userId) {
        const getToken = () => Promise.reject(new Error('offline'));
        const kith = await KithClient.open({ url, userId, getToken, plugins: [(await ann.entry()).create()] });
        await kith.signOut().finally(() => kith.close());
      }
      await assert.rejects(signOut(ann.user), { reason: 'store_in_use' });
      await ann.kith.close();
      const stored = await ann.files();
      await signOut('another');
      assert.deepEqual(await ann.files(), stored);
      await signOut(ann.user);
      assert.deepEqual(await readdir(ann.directory), []);
    });

    test('a preview decrypts a message without changing the store, and the client decrypts it again', async (t) => {
      const { ann, bob, chat } = await twoUsers(t);
      await ann.kith.close();
      const stored = await ann.files();
      const { seq } = await bob.kith.outbox.submit('Messages.Send', {
        conversation_id: chat,
        content: { text: { text: 'pushed' } },
      });
      const preview = async () => (await ann.entry()).preview({ url, token: ann.token, chatId: chat, seq });
      assert.equal((await preview()).body.content.text.text, 'pushed');
      assert.deepEqual(await ann.files(), stored);
      await (await ann.open()).shows(chat, 'confidential', 'pushed');
      assert.equal((await preview()).by, bob.user);
    });
  });

test('a second process cannot open a store', async (t) => {
  const { directory, token } = await new Device(t, 'node').open();
  const code = `
    import { KithClient } from './package/dist/node/index.js';
    import { createEncryption } from './package/dist/node/encryption.js';
    const [url, token, directory] = process.argv.slice(1);
    await KithClient.open({ url, token, plugins: [createEncryption({ directory })] });`;
  await assert.rejects(run('node', '--input-type=module', '--eval', code, url, token, directory), /store_in_use/);
});

test('a group that the user has left keeps its messages, and an ended secret chat disappears', async (t) => {
  const [ann, bob] = [await new Device(t, 'node').open(), await new Device(t, 'node').open()];
  const request = { request_id: 'board', name: 'Board', encrypted: true, join_rule: 'OPEN' };
  const { conversation_id: group } = await ann.kith.call('Groups.Create', request);
  await bob.kith.call('Groups.Join', { conversation_id: group });
  await ann.kith.send(group, 'kept');
  await bob.shows(group, 'kept');
  await bob.kith.call('Groups.Leave', { request_id: 'leave', conversation_id: group });
  const isFormer = () => bob.kith.chats.value.find(({ id }) => id === group)?.isFormer;
  await until(true, isFormer);
  await bob.kith.close();
  await (await bob.open()).shows(group, 'kept');
  await until(['online', true], () => [bob.kith.status.value, isFormer()]);

  await ann.kith.openDirect(bob.user);
  await bob.kith.openDirect(ann.user);
  const secret = await ann.encryption.startSecretChat(bob.user);
  await ann.kith.send(secret, 'secret');
  await until('secret', () => bob.kith.chats.value.find(({ id }) => id < 0)?.lastMessage?.text);
  await ann.encryption.closeSecretChat(secret);
  await until(false, () => ann.kith.chats.value.some(({ id }) => id < 0));
});

test('a direct chat from before the policy is usable once allowed, but its queued message is not sent', async (t) => {
  const earlier = await Server.start(...encryptionSettings);
  t.after(() => earlier.stop());
  const [ann, bob] = [earlier.token('ann', 'phone'), earlier.token('bob', 'phone')];
  const { conversation_id: chat } = await earlier.call(bob, 'Directs.Open', { user_id: 'ann' });
  await earlier.call(ann, 'Directs.Open', { user_id: 'bob' });
  earlier.settings.push(encryptDirects);
  await earlier.killAndRestart();

  const { KithClient } = await load('node/index.js');
  const encryption = (await platforms.node(join(root, 'allowed'))).create();
  const kith = await KithClient.open({ url: `http://127.0.0.1:${earlier.port}`, token: ann, plugins: [encryption] });
  t.after(() => kith.close());
  await until(true, () => encryption.chats.value.get(chat)?.block?.canAllow);
  await kith.sendFile(chat, randomBytes(3_000_000), { name: 'queued' });
  await encryption.allowUnencrypted(chat);
  await kith.send(chat, 'plain');
  await earlier.call(bob, 'Messages.Send', { conversation_id: chat, content: { text: { text: 'reply' } } });
  await earlier.call(ann, 'Dialogs.SetPinned', { conversation_id: chat, place: 1 });
  await until({ pinned: true, encrypted: false, outbox: ['encryption_refused'] }, () => ({
    pinned: Boolean(kith.chats.value[0].dialog.settings?.pinned),
    encrypted: Boolean(kith.chats.value[0].encrypted),
    outbox: kith.outbox.items.value.map(({ error }) => error?.reason),
  }));
  const { events } = await earlier.call(bob, 'Messages.History', { conversation_id: chat });
  assert.deepEqual(events.flatMap(({ body }) => body.content?.text?.text ?? body.content?.file?.name ?? []).sort(), [
    'plain',
    'reply',
  ]);
});
