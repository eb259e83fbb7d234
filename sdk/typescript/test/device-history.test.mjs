// A device keeps what it has decrypted, whatever happens to the server's copy. The clients run in Node.

import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { encryptDirects, encryptionSettings } from '../../../web/test/encryption-fixture.mjs';
import { until } from '../../../web/test/fixture.mjs';
import { Server } from '../../../web/test/server.mjs';
import { buildSdk, FilteredClient } from './filtered-client.mjs';

const mebibyte = 2 ** 20;
let sdk, server, backups;
let users = 0;

/** The IDs of the files that each user has sent. */
const uploads = new Map();

before(async () => {
  backups = await mkdtemp(join(tmpdir(), 'kith-backups-'));
  const allowClear = 'tenants.demo.policy.revoke_direct_by_either=true';
  const starting = Server.start(...encryptionSettings, encryptDirects, allowClear, `backup.dir=${backups}`);
  [sdk, server] = await Promise.all([buildSdk(), starting]);
});

after(async () => {
  await server?.stop();
  await sdk?.remove();
  await rm(backups, { recursive: true, force: true });
});

/** twoUsers starts two new users who have a direct chat. With `isRequest`, Bob has not accepted it. */
async function twoUsers(t, { isRequest } = {}) {
  const [ann, bob] = ['ann', 'bob'].map((name) => new FilteredClient(sdk, server, `${name}${++users}`));
  t.after(() => Promise.all([ann.kith.close(), bob.kith.close()]));
  for (const client of [ann, bob]) await (await client.open()).is('ready');
  const chat = await ann.kith.openDirect(bob.user);
  if (!isRequest) await bob.kith.openDirect(ann.user);
  return { ann, bob, chat };
}

const historyOf = async (client, conversation_id) =>
  (await client.kith.call('Messages.History', { conversation_id })).events;
const textsOf = async (client, chat) =>
  (await historyOf(client, chat)).map(
    ({ body }) => body.content?.text?.text ?? body.content?.file?.name ?? '(deleted)',
  );
const has = (client, chat, ...texts) => until(texts, () => textsOf(client, chat));
const find = async (client, chat, text) => (await historyOf(client, chat))[(await textsOf(client, chat)).indexOf(text)];

async function writes(client, chat, text) {
  await client.kith.send(chat, text);
  await until(true, async () => (await textsOf(client, chat)).includes(text));
}

/** sendsFile sends random bytes, and returns them with their message's seq and their ref. */
async function sendsFile(client, chat, name, size = 1000) {
  const bytes = randomBytes(size);
  await client.kith.sendFile(chat, bytes, { name });
  await until(true, async () => (await textsOf(client, chat)).includes(name));
  const { seq, body } = await find(client, chat, name);
  const { ref } = body.content.file.media;
  uploads.set(client.user, [...(uploads.get(client.user) ?? []), ref.replace('kith-encrypted-', '')]);
  return { bytes, seq, ref };
}

const stores = (client, files, waiting = 0) =>
  until({ files, waiting }, async () => {
    const { files, waiting } = await client.encryption.storageUsage();
    return { files, waiting };
  });

async function assertOpens(client, { ref, bytes }) {
  const blob = await client.kith.download({ ref });
  assert.ok(bytes.equals(Buffer.from(await blob.arrayBuffer())), 'the file has other bytes');
}

/** expireFilesOf removes a user's uploads from the server. The command returns before they are gone. */
async function expireFilesOf({ user, token }) {
  server.runCommand('files', 'remove', `--user=${user}`, '--tenant=demo', '--yes');
  const headers = { Authorization: `Bearer ${token}` };
  for (const id of uploads.get(user)) {
    const url = `http://127.0.0.1:${server.port}/v1/encrypted-files/${id}`;
    await until(false, async () => (await fetch(url, { method: 'HEAD', headers })).ok);
  }
}

async function restart(client) {
  await client.kith.close();
  await (await client.open()).is('ready');
}

/** inDatabase runs a transaction on a database of a stopped client's engine. */
async function inDatabase({ user }, suffix, table, change) {
  const request = indexedDB.open(`kith/demo/${user}/encryption/kith${suffix}`);
  await new Promise((resolve) => request.addEventListener('success', resolve));
  const transaction = request.result.transaction(table, 'readwrite');
  const result = change(transaction.objectStore(table));
  await new Promise((resolve) => transaction.addEventListener('complete', resolve));
  request.result.close();
  return result?.result;
}

test("both devices keep a file that nobody has opened, after the server's copy is gone", async (t) => {
  const { ann, bob, chat } = await twoUsers(t);
  const file = await sendsFile(ann, chat, 'photo');
  await stores(bob, 1);
  assert.doesNotMatch(ann.sent.join(), /encrypted-files/, 'the sender has downloaded its own file');
  await expireFilesOf(ann);
  for (const client of [ann, bob]) {
    await restart(client);
    await assertOpens(client, file);
  }
  const [chunk] = await inDatabase(bob, '/files', 'chunks', (chunks) => chunks.getAll());
  assert.ok(!Buffer.from(chunk).includes(file.bytes.subarray(0, 16)), 'the file is stored in plaintext');

  await ann.kith.call('Messages.Revoke', { conversation_id: chat, seq: file.seq });
  for (const client of [ann, bob]) await stores(client, 0);
});

test('a download that is cut continues where it stopped, and the file is read by range', async (t) => {
  const { ann, bob, chat } = await twoUsers(t);
  const ranges = [];
  let isCut = true;
  bob.onFile = async (response, { headers }) => {
    ranges.push(headers.Range);
    if (!isCut || headers.Range.startsWith('bytes=0-')) return response;
    return new Response((await response.arrayBuffer()).slice(0, 1000), response);
  };
  const file = await sendsFile(ann, chat, 'video', 5 * mebibyte);
  await writes(ann, chat, 'after');
  await has(bob, chat, 'video', 'after');
  await assert.rejects(bob.kith.download({ ref: file.ref }), { code: 'offline' });
  await stores(bob, 0, 1);
  await bob.kith.close();
  isCut = false;
  await bob.open();
  await stores(bob, 1);
  assert.equal(ranges.filter((range) => range.startsWith('bytes=0-')).length, 1);

  const { size, read } = await bob.encryption.openFile(file.ref);
  assert.equal(size, file.bytes.length);
  for (const start of [size - 10, 65_530, 3 * mebibyte - 1, 0])
    assert.ok(file.bytes.subarray(start, start + 70_000).equals(await read(start, start + 70_000)), `at ${start}`);
});

test('a file that has expired or was changed fails alone', async (t) => {
  const { ann, bob, chat } = await twoUsers(t);
  await bob.kith.close();
  const expired = await sendsFile(ann, chat, 'expired');
  await expireFilesOf(ann);
  const [changed, whole] = [await sendsFile(ann, chat, 'changed'), await sendsFile(ann, chat, 'whole')];
  bob.onFile = async (response) =>
    response.url.endsWith(changed.ref.slice(-32))
      ? new Response(new Uint8Array(await response.arrayBuffer()).reverse(), response)
      : response;
  await bob.open();
  await has(bob, chat, 'expired', 'changed', 'whole');
  await stores(bob, 1);
  await assert.rejects(bob.kith.download({ ref: expired.ref }), { reason: 'file_expired' });
  await assert.rejects(bob.kith.download({ ref: changed.ref }), { reason: 'decryption_failed' });
  await assertOpens(bob, whole);
});

test('with full storage, messages arrive and files open, and freeing space resumes the downloads', async (t) => {
  const { ann, bob, chat } = await twoUsers(t);
  const old = await sendsFile(ann, chat, 'old');
  await stores(bob, 1);
  const { put } = IDBObjectStore.prototype;
  const full = t.mock.method(IDBObjectStore.prototype, 'put', function (...args) {
    const request = put.apply(this, args);
    if (this.name === 'chunks' && this.transaction.db.name.includes(bob.user))
      this.transaction._abort('QuotaExceededError');
    return request;
  });
  const file = await sendsFile(ann, chat, 'new');
  await until(true, () => bob.encryption.isStorageFull.value);
  await writes(ann, chat, 'text');
  await has(bob, chat, 'old', 'new', 'text');
  for (const each of [old, file]) await assertOpens(bob, each);
  await stores(bob, 1, 1);
  assert.deepEqual(
    (await bob.encryption.storageUsage()).chats.map(({ id }) => id),
    [chat],
  );

  full.mock.restore();
  await bob.encryption.freeStorage(chat);
  await stores(bob, 1);
  assert.equal(bob.encryption.isStorageFull.value, false);
  await expireFilesOf(ann);
  await assertOpens(bob, file);
  await assert.rejects(bob.kith.download({ ref: old.ref }), { reason: 'file_expired' });
  await has(bob, chat, 'old', 'new', 'text');
});

test('the files of a message request are downloaded once it is accepted', async (t) => {
  const { ann, bob, chat } = await twoUsers(t, { isRequest: true });
  await sendsFile(ann, chat, 'unasked');
  await has(bob, chat, 'unasked');
  await bob.settle();
  assert.doesNotMatch(bob.sent.join(), /encrypted-files/);
  await bob.callDirectly('Directs.Accept', { conversation_id: chat });
  await stores(bob, 1);
});

test('a history of version 1.0 opens, and gets the files that the server still has', async (t) => {
  const { ann, bob, chat } = await twoUsers(t);
  await sendsFile(ann, chat, 'expired');
  await expireFilesOf(ann);
  const file = await sendsFile(ann, chat, 'kept');
  await has(bob, chat, 'expired', 'kept');
  await until(0, async () => (await bob.encryption.storageUsage()).waiting);
  await bob.kith.close();
  // That version has the same rows, except for this one, and no database of files.
  await inDatabase(bob, '', 'rows', (rows) => rows.delete('files-queued'));
  await new Promise((resolve) =>
    indexedDB.deleteDatabase(`kith/demo/${bob.user}/encryption/kith/files`).addEventListener('success', resolve),
  );
  await bob.open();
  await stores(bob, 1);
  await expireFilesOf(ann);
  await has(bob, chat, 'expired', 'kept');
  await assertOpens(bob, file);
});

/** groupOf creates an encrypted group, and waits until all members' devices know it. */
async function groupOf(name, owner, ...members) {
  const request = { request_id: randomUUID(), name, join_rule: 'OPEN', encrypted: true };
  const { conversation_id } = await owner.kith.call('Groups.Create', request);
  for (const member of members) await joins(member, conversation_id);
  return conversation_id;
}

async function joins(client, conversation_id) {
  await client.callDirectly('Groups.Join', { conversation_id });
  await isListed(client, conversation_id, 'current');
  await client.settle();
}

const isListed = ({ kith }, chat, as) =>
  until(as, () => {
    const dialog = kith.core.store.dialogs.value.get(chat);
    return dialog && (dialog.former ? `former ${dialog.info.name ?? dialog.peer}` : 'current');
  });

test('a former member keeps the history, also after joining again, until the owner deletes the group', async (t) => {
  const { ann, bob } = await twoUsers(t);
  const conversation_id = await groupOf('Hikers', ann, bob);
  const file = await sendsFile(ann, conversation_id, 'map');
  await stores(bob, 1);
  await bob.kith.call('Groups.Leave', { conversation_id });
  await isListed(bob, conversation_id, 'former Hikers');
  await writes(ann, conversation_id, 'without Bob');
  await restart(bob);
  await isListed(bob, conversation_id, 'former Hikers');
  await has(bob, conversation_id, 'map');
  await assertOpens(bob, file);
  assert.equal((await bob.encryption.search({ text: 'map' })).length, 1);

  await joins(bob, conversation_id);
  await writes(ann, conversation_id, 'welcome back');
  await has(bob, conversation_id, 'map', 'welcome back');

  await ann.kith.call('Groups.Remove', { conversation_id, user_id: bob.user });
  await isListed(bob, conversation_id, 'former Hikers');
  await bob.settle();
  await has(bob, conversation_id, 'map', 'welcome back');
  await ann.kith.call('Groups.Dissolve', { conversation_id });
  await bob.reconnect();
  for (const client of [ann, bob]) {
    await has(client, conversation_id);
    await stores(client, 0);
    await isListed(client, conversation_id, undefined);
  }
});

test('a former member can delete the chat', async (t) => {
  const { ann, bob } = await twoUsers(t);
  const conversation_id = await groupOf('Hikers', ann, bob);
  await sendsFile(ann, conversation_id, 'map');
  await stores(bob, 1);
  await bob.kith.call('Groups.Leave', { conversation_id });
  await isListed(bob, conversation_id, 'former Hikers');
  await bob.kith.call('Messages.ClearHistory', { conversation_id, delete_chat: true });
  await isListed(bob, conversation_id, undefined);
  await stores(bob, 0);
});

test("a deleted account's messages leave the device of a former member", async (t) => {
  const { ann, bob } = await twoUsers(t);
  const conversation_id = await groupOf('Hikers', ann, bob);
  await writes(ann, conversation_id, 'by Ann');
  await writes(bob, conversation_id, 'by Bob');
  await bob.kith.call('Groups.Leave', { conversation_id });
  await isListed(bob, conversation_id, 'former Hikers');
  await ann.callDirectly('Accounts.Delete', { user_id: ann.user });
  await until(
    true,
    async () => (await bob.callDirectly('Keys.Get', { user_ids: [ann.user] })).users[0].messages_erased,
  );
  await bob.reconnect();
  await has(bob, conversation_id, 'by Bob');
});

test('a restore of the server erases nothing, and the chats go on', async (t) => {
  const { ann, bob, chat } = await twoUsers(t);
  const conversation_id = chat;
  const edit = async (client, old, text) => {
    const { seq } = await find(client, chat, old);
    await client.kith.call('Messages.Edit', { conversation_id, seq, content: { text: { text } } });
  };
  const joinedLater = await groupOf('Joined later', ann);
  await writes(ann, chat, 'kept');
  await has(bob, chat, 'kept');
  server.runCommand('backup', 'early');
  const file = await sendsFile(ann, chat, 'lost photo');
  for (const text of ['lost 1', 'lost 2']) await writes(ann, chat, text);
  await edit(ann, 'kept', 'edited');
  const createdLater = await groupOf('Created later', ann, bob);
  await joins(bob, joinedLater);
  for (const group of [createdLater, joinedLater]) {
    await writes(ann, group, 'hello');
    await has(bob, group, 'hello');
  }
  await has(bob, chat, 'edited', 'lost photo', 'lost 1', 'lost 2');
  await stores(bob, 1);

  await bob.kith.close();
  await server.restoreBackup(join(backups, 'early'));
  await isListed(ann, createdLater, 'former Created later');
  await ann.settle();
  await edit(ann, 'edited', 'edited again');
  await writes(ann, chat, 'reuses a seq');
  for (const text of ['one', 'two', 'three']) await writes(ann, joinedLater, text);
  await bob.open();
  for (const client of [ann, bob]) {
    await has(client, chat, 'edited again', 'lost photo', 'lost 1', 'lost 2', 'reuses a seq');
    await has(client, createdLater, 'hello');
    await assertOpens(client, file);
  }
  await isListed(bob, joinedLater, 'former Joined later');
  await joins(bob, joinedLater);
  await writes(ann, joinedLater, 'welcome back');
  await has(bob, joinedLater, 'hello', 'welcome back');

  const { seq } = await find(bob, chat, 'lost 1');
  const page = async (where) => (await bob.kith.call('Messages.History', { conversation_id, ...where })).events;
  assert.equal((await page({ around: seq, limit: 1 }))[0].seq, seq);
  assert.equal((await page({ after: seq }))[0].body.content.text.text, 'lost 2');
  assert.equal((await page({ before: seq })).length, 2);
  await assert.rejects(bob.kith.call('Messages.Revoke', { conversation_id, seq }), { reason: 'message_lost' });
  await bob.kith.call('Messages.Delete', { conversation_id, seqs: [seq] });
  await edit(ann, 'lost 2', 'lost, edited');
  await has(bob, chat, 'edited again', 'lost photo', 'lost, edited', 'reuses a seq');

  await ann.kith.call('Directs.Clear', { conversation_id });
  for (const client of [ann, bob]) {
    await has(client, chat);
    await stores(client, 0);
  }
});

test("a backup brings back neither a deleted account's messages nor a deleted group", async (t) => {
  const { ann, bob } = await twoUsers(t);
  const [hikers, rowers] = [await groupOf('Hikers', ann, bob), await groupOf('Rowers', ann, bob)];
  await writes(ann, hikers, 'by Ann');
  await writes(bob, hikers, 'by Bob');
  await writes(bob, rowers, 'in a deleted group');
  await has(bob, hikers, 'by Ann', 'by Bob');
  await bob.encryption.backUp();
  for (const conversation_id of [hikers, rowers]) await bob.kith.call('Groups.Leave', { conversation_id });
  await ann.callDirectly('Groups.Dissolve', { conversation_id: rowers });
  await ann.callDirectly('Accounts.Delete', { user_id: ann.user });
  await until(
    true,
    async () => (await bob.callDirectly('Keys.Get', { user_ids: [ann.user] })).users[0].messages_erased,
  );

  const phone = await new FilteredClient(sdk, server, bob.user, randomUUID()).open();
  t.after(() => phone.kith.close());
  await phone.is('locked');
  await phone.encryption.unlock(await bob.encryption.recoveryKey());
  await phone.encryption.restoreBackup();
  await has(phone, hikers, 'by Bob');
  await until(0, async () => (await phone.encryption.search({ text: 'deleted' })).length);
});
