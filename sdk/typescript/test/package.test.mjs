// Tests the SDK as a user gets it: packed, installed into an empty project, and run against a real server.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { build } from 'vite';
import { startMarketplace } from '../../ui/test/marketplace.mjs';
import { encryptDirects, encryptionSettings } from '../../../web/test/encryption-fixture.mjs';
import { launch, until } from '../../../web/test/fixture.mjs';
import { NetworkProxy } from '../../../web/test/proxy.mjs';
import { Server } from '../../../web/test/server.mjs';

const source = (name) => join(import.meta.dirname, '..', name);
const cwd = await mkdtemp(join(tmpdir(), 'kith-project-'));
const save = (name, content) => writeFile(join(cwd, name), content);
const run = (program, ...args) =>
  promisify(execFile)(program, args, { cwd }).catch((error) => assert.fail(error.message + error.stdout));

const readme = await readFile(source('README.md'), 'utf8');
const readmeCode = (name) =>
  [...readme.matchAll(/^```ts (.+)\n(.*\n)*?```$/gm)]
    .filter((block) => block[1] === name)
    .map(([block]) => block.replace(/^```.*\n?/gm, ''))
    .join('');

/** The names that the README's snippets assume, and a mistake that the types must catch. */
const usagePrelude = `
  import { KithAuth, KithClient, randomId, type Message, type Storage, type Timeline } from '@kith/sdk';
  import '@kith/sdk/react-native';
  declare const url: string, pushToken: string, storage: Storage, chat: number;
  declare const timeline: Timeline, message: Message, photo: Blob;
  // @ts-expect-error
  () => kith.call('Messages.Send', { conversation_id: 'one' });
`;

/** The server client's types must fit Node's, and catch mistakes. */
const serverUsage = `
  import { createServer } from 'node:http';
  import type { KithServerClient } from '@kith/sdk/server';
  export * from '@kith/sdk/server';
  (kith: KithServerClient) => {
    createServer(kith.webhookHandler({ onEvent: (e) => e.type === 'message.sent' && e.data.event.body.content }));
    // @ts-expect-error
    kith.webhookHandler({ onEvent: (e) => e.type === 'message.snet' });
    // @ts-expect-error
    kith.pages('Users.Get', { user_id: 'ann' });
  };
`;

const limits = { timeout: 300_000 };
let server, network, sdk, serverSdk;

before(async () => {
  server = await Server.start('tenants.demo.accounts=kith');
  network = await NetworkProxy.open(server.port);
  const releaseDir = process.env.TEST_RELEASE_DIR;
  if (!releaseDir) await run(source('pack'), '1.2.3', cwd);
  const packages = resolve(releaseDir || cwd);
  const tarball = (await readdir(packages)).find((name) => /^kith_.+_sdk_typescript\.tgz$/.test(name));
  assert.ok(tarball, `${packages} has no TypeScript SDK`);
  await save('package.json', '{}');
  await run('npm', 'install', '--prefer-offline', '--no-audit', '--ignore-scripts', join(packages, tarball));
  await save('client.mts', readmeCode('client.mts').replace('http://127.0.0.1:8000', network.url));
  await save('usage.mts', usagePrelude + readmeCode('usage.mts'));
  await save('chat.mts', await readFile(source('example/chat.mts')));
  await save('server.mts', serverUsage);
  const flags = ['--strict', '--module', 'nodenext', '--types', 'node', '--typeRoots', source('node_modules/@types')];
  await run(source('node_modules/.bin/tsc'), ...flags, 'client.mts', 'usage.mts', 'chat.mts', 'server.mts');
  await save('sdk.mjs', "export * from '@kith/sdk';");
  sdk = await import(join(cwd, 'sdk.mjs'));
  serverSdk = await import(join(cwd, 'server.mjs'));
}, limits);

after(async () => {
  await network?.close();
  await server?.stop();
  await rm(cwd, { recursive: true });
});

test("the client in the repository's README sends a message", limits, async (t) => {
  const [, code] = (await readFile(source('../../README.md'), 'utf8')).match(/^```js hello\.mjs\n([\s\S]*?)^```$/m);
  await save('hello.mjs', code.replace('http://127.0.0.1:8000', network.url));
  await call('bob', 'Dialogs.List', {});
  await start(t, ['hello.mjs'], { KITH_TOKEN: server.token('reader', 'cli') }).prints(/reader: Hello, Bob! \[sent]/);
});

/** start runs a program of the project until the test ends. */
function start(t, args, env) {
  const child = spawn(process.execPath, args, { cwd, env, stdio: ['pipe', 'pipe', 'inherit'] });
  const exited = once(child, 'exit');
  const kill = () => child.kill('SIGKILL') && exited;
  t.after(kill);
  let output = '';
  child.stdout.on('data', (text) => (output += text));
  return {
    kill,
    type: (...lines) => child.stdin.write(`${lines.join('\n')}\n`),
    prints: (pattern) => until(true, () => pattern.test(output) || output).then(() => pattern.exec(output)[1]),
    async quit() {
      child.stdin.end();
      await until(0, () => child.exitCode);
    },
  };
}

async function open(t, user, options) {
  const kith = await sdk.KithClient.open({ url: network.url, token: server.token(user, 'phone'), ...options });
  t.after(() => kith.close());
  await until('online', () => kith.status.value);
  return kith;
}

const call = (user, method, request) => server.call(server.token(user, 'laptop'), method, request);
const say = (user, chat, text) => call(user, 'Messages.Send', { ...chat, content: { text: { text } } });
const history = async (user, chat, limit) =>
  (await call(user, 'Messages.History', { ...chat, limit })).events?.map((event) => event.body.content.text.text);

test("the README's client shows chats and history, and sends after an offline crash", limits, async (t) => {
  assert.ok(readmeCode('client.mts').trim().split('\n').length <= 25);
  const chat = { conversation_id: (await call('bob', 'Directs.Open', { user_id: 'ann' })).conversation_id };
  await say('bob', chat, 'oldest');
  await say('ann', chat, 'hi');
  for (let i = 1; i <= 70; i++) await say('bob', chat, `number ${i}`);
  const other = await call('cat', 'Directs.Open', { user_id: 'ann' });
  await say('cat', { conversation_id: other.conversation_id }, 'hello');
  const startClient = () => start(t, ['client.mjs'], { KITH_TOKEN: server.token('ann', 'phone') });

  let client = startClient();
  await client.prints(/cat \(1 unread\)/);
  await client.prints(/bob: number 69 \[sent]/);
  client.type('/older');
  await client.prints(/bob: oldest/);
  await client.quit();

  network.cut();
  client = startClient();
  await client.prints(/bob: number 70/);
  client.type('one', 'two');
  await client.prints(/ann: two \[pending]/);
  await client.kill();

  network.restore();
  await startClient().prints(/ann: two \[sent]/);
  assert.deepEqual(await history('bob', chat, 3), ['number 70', 'one', 'two']);
});

test("the README's two lines encrypt its client", limits, async (t) => {
  const encrypted = await Server.start(...encryptionSettings, encryptDirects);
  t.after(() => encrypted.stop());
  const [importLine, option, end] = readmeCode('encrypted.diff').split('\n');
  assert.equal(end, '');
  function startClient(user, peer) {
    const code = `${importLine}\n${readmeCode('client.mts')}`
      .replace('  storage:', `${option}\n$&`)
      .replace('8000', encrypted.port)
      .replace("'chat-data'", `'${user}-data'`)
      .replace("'bob'", `'${peer}'`);
    return start(t, ['--input-type=module', '--eval', code], { KITH_TOKEN: encrypted.token(user, 'cli') });
  }
  startClient('kim', 'lee').type('for your eyes');
  await startClient('lee', 'kim').prints(/kim: for your eyes \[sent]/);
  const listed = await encrypted.call(encrypted.token('lee', 'laptop'), 'Dialogs.List', {});
  assert.ok(listed.dialogs.find(({ peer }) => peer === 'kim').state.last.body.content.encrypted);
  assert.match(await readFile(join(cwd, 'node_modules/@kith/sdk/THIRD_PARTY_LICENSES.txt'), 'utf8'), /mautrix/);
});

test('the example app signs up, resumes an upload after a crash, and signs out', limits, async (t) => {
  const bytes = Buffer.from(randomBytes(3_000_000).toString('hex'));
  await save('notes.txt', bytes);
  const startApp = () => start(t, ['chat.mjs', network.url, 'dana']);
  let app = startApp();
  app.type('y', 'dana_example', 'a long example password');
  await app.prints(/\(online\)/);
  network.cutAfter(0.7 * bytes.length);
  app.type('/to eve', '/file notes.txt');
  await until('cut', () => network.state);
  await app.kill();
  await rm(join(cwd, 'notes.txt'));

  const { sent } = network;
  network.restore();
  app = startApp();
  await app.prints(/\(online\)/);
  app.type('/to eve');
  const seq = await app.prints(/^(\d+) .*\[file notes.txt]/m);
  assert.ok(network.sent - sent < bytes.length, 'the upload started over');
  app.type(`/save ${seq}`, '/chats', '/signout');
  await app.prints(/^\d\. eve/m);
  await app.quit();
  assert.ok(bytes.equals(await readFile(join(cwd, `download-${seq}`))));
  assert.doesNotMatch(await readFile(join(cwd, 'dana/kith.log'), 'utf8'), /token|notes|chunk/);
});

test(
  "the marketplace's backend owns the chats, masks numbers, reports unread ones and adds support",
  limits,
  async (t) => {
    assert.ok((await readFile(source('../ui/example/backend.mjs'), 'utf8')).trimEnd().split('\n').length <= 60);
    const settings = ['tenants.market.policy.unread_webhook_delay=1s'];
    const { kithUrl, backendUrl, backendOutput } = await startMarketplace(t, cwd, { settings });
    const request = (path) => fetch(backendUrl + path);
    const signIn = async (user) =>
      open(t, user, { url: kithUrl, token: await (await request(`/token?user=${user}&device=phone`)).text() });
    const book = async () => Number(await (await request('/book?user=Maya&listing=bike&booking=1042')).text());
    const inbox = ({ chats }) => chats.value.map((c) => [c.externalId, c.customType, c.metadata, c.lastMessage?.text]);
    const entry = (type, text) => [['1042', type, '{"price":"$12 a day"}', text]];

    const [maya, leo] = [await signIn('Maya'), await signIn('Leo')];
    const [chat, again] = await Promise.all([book(), book()]);
    assert.equal(again, chat);
    await until(entry('booking', 'Maya booked this for $12 a day.'), () => inbox(maya));
    await until(true, () => /Email to Leo: 1 unread in booking 1042/.test(backendOutput()) || backendOutput());
    await maya.send(chat, 'From 12.01.2027 - 2027-01-15 10:30. Call +44 7700 900123');
    await until(entry('booking', 'From 12.01.2027 - 2027-01-15 10:30. Call [hidden]'), () => inbox(leo));
    assert.deepEqual([...sdk.unreadCountByType(leo.chats.value)], [['booking', 2]]);
    await assert.rejects(maya.openDirect('Leo'), { reason: 'server_key_only' });
    await assert.rejects(maya.call('Profiles.Change', { first_name: 'Support' }), { reason: 'server_key_only' });

    assert.equal((await request(`/support?user=Support&chat=${chat}`)).status, 400, 'only a member can ask for help');
    assert.equal((await request(`/support?user=Maya&chat=${chat}`)).status, 200);
    await until(entry('support', 'Support has joined.'), () => inbox(leo));
    const conversation_id = chat;
    const { seq } = await maya.call('Messages.Send', { conversation_id, content: { text: { text: 'Oops' } } });
    await maya.call('Messages.Revoke', { conversation_id, seq });
    const agent = await signIn('Support');
    await until(entry('support', 'Support has joined.'), () => inbox(agent));
  },
);

test('uploads survive a cut, can be canceled, and leave no copy behind', limits, async (t) => {
  const storage = sdk.memoryStorage();
  const kith = await open(t, 'fay', { storage, backoff: { min: 10, max: 200 } });
  const text = randomBytes(1 << 20).toString('hex');
  network.cutAfter(1 << 20);
  const upload = kith.upload(new Blob([text]));
  await until('cut', () => network.state);
  await assert.rejects(kith.upload(new Blob(['x']), { signal: AbortSignal.abort() }), { reason: 'canceled' });
  network.restore();
  assert.ok((await (await kith.download({ ref: await upload })).text()) === text);

  await until('online', () => kith.status.value);
  const chat = await kith.openDirect('gus');
  const rejected = await kith.sendFile(chat, new Blob(['not an image'], { type: 'image/png' }));
  await kith.sendFile(chat, new Blob(['a document']));
  await kith.outbox.flush();
  const copies = async () => (await kith.storage.read('chunk:')).size;
  assert.deepEqual([kith.outbox.items.value.map((item) => item.error.code), await copies()], [['invalid'], 1]);
  await kith.outbox.discard(rejected);
  assert.equal(await copies(), 0);
});

test('browser tabs share IndexedDB, hand over the cache, and sign out together', limits, async (t) => {
  const lib = { entry: join(cwd, 'sdk.mjs'), name: 'sdk', formats: ['iife'] };
  const [{ output }] = await build({ root: cwd, logLevel: 'error', build: { lib, write: false, minify: false } });
  const browser = await launch((await run('which', 'chromium')).stdout.trim());
  t.after(() => browser.close());
  const context = await browser.newContext();
  await context.route(`${network.url}/`, (route) => route.fulfill({ body: '', contentType: 'text/html' }));
  await context.grantPermissions(['local-network-access']);
  const chat = await call('hal', 'Groups.Create', { request_id: '1', name: 'Tabs' });
  async function openTab() {
    const page = await context.newPage();
    await page.goto(network.url);
    await page.addScriptTag({ content: output[0].code });
    const options = `{ url: location.origin, token: '${server.token('hal', 'web')}', storage: sdk.indexedDbStorage() }`;
    await page.evaluate(`sdk.KithClient.open(${options}).then((client) => { kith = client; })`);
    await until('Tabs', () => page.evaluate('kith.chats.value[0]?.title'));
    return page;
  }
  const stored = (page) => page.evaluate("sdk.indexedDbStorage().read('').then((rows) => JSON.stringify([...rows]))");

  const [first, second] = [await openTab(), await openTab()];
  await second.evaluate(`kith.sendFile(${chat.conversation_id}, new File(['hello'], 'a.txt'))`);
  await until('a.txt', () => first.evaluate('kith.chats.value[0].lastMessage?.content.file.name'));
  await first.close();
  await say('hal', chat, 'after the handover');
  await until(true, async () => (await stored(second)).includes('after the handover'));

  network.cut();
  t.after(() => network.restore());
  const closing = await openTab();
  await closing.evaluate(`kith.send(${chat.conversation_id}, 'from a closed tab')`);
  await closing.close();
  await network.restore();
  await until('from a closed tab', () => second.evaluate('kith.chats.value[0].lastMessage?.text'));

  network.cut();
  const third = await openTab();
  await third.evaluate('kith.signOut()');
  await until(['signed_out', 0], () => second.evaluate('[kith.status.value, kith.chats.value.length]'));
  await until('[]', () => stored(second));
});

test('the package can be published, and is built with the versions that the web client tests', async () => {
  const readJson = async (path) => JSON.parse(await readFile(path, 'utf8'));
  const manifest = await readJson(join(cwd, 'node_modules/@kith/sdk/package.json'));
  assert.equal(manifest.private, undefined);
  if (!process.env.TEST_RELEASE_DIR) assert.equal(manifest.version, '1.2.3');
  const own = await readJson(source('package-lock.json'));
  const web = await readJson(source('../../web/package-lock.json'));
  for (const name of Object.keys({ ...manifest.dependencies, ...manifest.devDependencies })) {
    const path = `node_modules/${name}`;
    assert.equal(own.packages[path].version, web.packages[path].version, name);
  }
});

test('API.md names every export and client member', limits, async (t) => {
  const kith = await open(t, 'ivy');
  const reference = await readFile(source('API.md'), 'utf8');
  const objects = [sdk, kith, kith.outbox, kith.timeline(1), sdk.KithClient.prototype, sdk.KithAuth.prototype];
  objects.push(serverSdk, serverSdk.KithServerClient.prototype);
  const names = objects.flatMap(Object.getOwnPropertyNames).filter((name) => name !== 'constructor');
  const missing = names.filter((name) => !new RegExp(`(\`|# )${name}\\b`).test(reference));
  assert.deepEqual(missing, []);
});
