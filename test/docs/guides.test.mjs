// The code of the guides is taken from the server's pages. Only its ports are changed.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { on, once } from 'node:events';
import { readFile } from 'node:fs/promises';
import WebSocket from 'ws';
import { unusedPort } from '../../web/test/ports.mjs';
import { Server } from '../../web/test/server.mjs';
import { shared, until, Fixture } from '../../web/test/fixture.mjs';
import {
  address,
  accessibilityViolations,
  blocksIn,
  codeBlocks,
  defaultAddress,
  get,
  phone,
  resolvePath,
  small,
  test,
} from './fixture.mjs';

/** tutorial returns the blocks of the tutorial's two parts. */
async function tutorial() {
  const [app, community] = (await get('/docs/tutorial.md')).split('\n## Add a community\n').map(blocksIn);
  return { app, community };
}

test('the guide leads from an empty folder to a chat that loses and doubles nothing', followGuide);

test('the app of the guide works with the defaults of a public server', (reader) =>
  followGuide(reader, 'kith serve --set trusted_proxies=127.0.0.1'));

/** followGuide builds and uses the app of the guide. server replaces the guide's command that starts Kith. */
async function followGuide(reader, server) {
  const [network, site] = [await reader.link(), await reader.link()];
  Object.assign(reader.env, small);
  reader.env.KITH_TENANTS__DEMO__POLICY__AUTH_TIMEOUT = '1m'; // For a busy machine.
  await reader.runs(`'${resolvePath('../../sdk/typescript/pack')}' 0.1.0 . && mv kith_*.tgz kith-sdk.tgz`);
  for (const { name, code: written } of (await tutorial()).app) {
    const code = written
      .replace('kith dev --keep', server ?? '$&')
      .replace(':8000', `:${network.port}`)
      .replace(':3000', `:${site.port}`)
      .replace('listen(3000', 'listen(0');
    if (name === 'start') network.to = await reader.starts(code, /:(\d+)\/docs\n/);
    else if (name === 'serve') site.to = await reader.starts(code, /localhost:(\d+)\n/);
    else if (name === 'call') assert.match(await reader.runs(code), server ? /^{(?!.*"status")/ : /^{"dialogs":\[/);
    else if (name === 'install') await reader.runs(code);
    else await reader.adds(name, code);
  }
  const enters = async (page, label, text) => {
    await page.getByLabel(label).fill(text);
    await page.getByLabel(label).press('Enter');
  };
  const reads = (page, ...texts) => until(texts, () => page.locator('#messages span').allTextContents());
  const [dan, eve] = await Promise.all(
    ['dan', 'eve'].map(async (name) => {
      const page = await reader.browses(`http://localhost:${site.port}`, phone);
      await enters(page, 'Your name', name);
      await page.getByRole('heading', { name: 'Chats' }).waitFor();
      return page;
    }),
  );
  await enters(dan, 'User ID', 'eve');
  await enters(dan, 'Message', '<b>hello');
  const row = eve.getByRole('button', { name: /^dan/ });
  await until(['1'], () => row.locator('mark').allTextContents());
  await row.dispatchEvent('click'); // A real click is lost if the list renders again during the click.
  await enters(eve, 'Message', 'hi');
  await reads(dan, '<b>hello', 'hi');

  network.silence(); // The server stores the next message, but no client receives the reply or the event.
  await enters(dan, 'Message', 'unanswered');
  await until(true, async () =>
    (await reader.runs(`kith call Dialogs.List {} --as eve --addr 127.0.0.1:${network.to}`)).includes('unanswered'),
  );
  network.cut();
  await enters(dan, 'Message', 'offline');
  await reads(dan, '<b>hello', 'hi', 'unanswered', 'offline');
  await dan.reload();
  network.restore();
  await dan.getByRole('button', { name: /^eve/ }).dispatchEvent('click');
  for (const page of [dan, eve]) await reads(page, '<b>hello', 'hi', 'unanswered', 'offline');
  assert.deepEqual(await accessibilityViolations(eve), []);
  await eve.getByRole('button', { name: 'Back' }).click();
  await until(['dan', 'offline'], () => row.locator('*').allTextContents());
}

/** community saves the community guide's code, configured for a server, and returns its exports and output. */
async function community(reader, port) {
  await reader.hasSDK();
  for (const { name, code } of (await tutorial()).community) await reader.adds(name, code.replace(':8000', `:${port}`));
  const guide = await import(`${reader.dir}/community.mjs`);
  const connect = (token) => {
    const client = guide.connect(token);
    reader.ends.push(() => client.disconnect());
    return client;
  };
  return { ...guide, connect, printed: (await readFile(`${reader.dir}/printed`, 'utf8')).trim().split('\n') };
}

test('the community app prints what its guide says, and shows nothing that was taken back', async (reader) => {
  const network = await reader.link(shared.server.port);
  const { connect, watchPosts, watchComments, printed } = await community(reader, network.port);
  const fixture = new Fixture();
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
  Object.assign(reader.env, { ANN: ann.token, BOB: bob.token });
  await reader.starts('node club.mjs', new RegExp(`^${printed.map((line) => `(?=[^]*${line}\n)`).join('')}`));

  const conversation_id = await fixture.tribe({ name: `Scullers ${fixture.number}`, visibility: 'PUBLIC' }, ann, bob);
  const screen = {};
  const draws = (part) => (items) => {
    screen[part] = items.map((item) => item.content.text.text);
  };
  const shows = (posts, comments) => until([posts, comments], () => [screen.posts, screen.comments]);
  const client = connect(bob.token);
  watchPosts(client, conversation_id, draws('posts'));
  const post = { conversation_id, seq: await ann.says(conversation_id, 'one') };
  await watchComments(client, post, draws('comments'));
  await shows(['one'], []);
  network.cut();
  await ann.says((await ann.call('Comments.Open', post)).conversation_id, 'missed');
  network.restore();
  await shows(['one'], ['missed']);
  await ann.call('Messages.Edit', { ...post, content: { text: { text: 'two' } } });
  await shows(['two'], ['missed']);
  await ann.call('Posts.Change', { ...post, readers: { kind: 'ONLY_ME' } });
  await shows([], []);
});

test('an agent of at most 20 lines streams its answer to a mention', async (reader) => {
  const { code } = (await codeBlocks('assistants')).find((b) => b.name === 'agent.mjs');
  assert.ok(code.trimEnd().split('\n').length <= 20);
  const [port, secret] = [await unusedPort(), `whsec_${randomBytes(24).toString('base64')}`];
  const webhook = [
    `url=http://127.0.0.1:${port}`,
    `secret=${secret}`,
    'insecure_http=true',
    'insecure_private_addresses=true',
  ];
  const server = await Server.start(...webhook.map((setting) => `tenants.demo.webhook.${setting}`));
  reader.ends.push(() => server.stop());
  const key = server.runCommand('key', 'create', 'agent', '--scope=write');
  Object.assign(reader.env, { KITH: `http://127.0.0.1:${server.port}`, KEY: key, WEBHOOK_SECRET: secret, PORT: port });
  await reader.hasServerClient();
  await reader.adds('agent.mjs', code);
  await reader.adds(
    'model.mjs',
    `import { existsSync } from 'node:fs';
    export async function* ask(question) {
      yield question.toUpperCase();
      while (!existsSync('seen')) await new Promise((resolve) => setTimeout(resolve, 20));
      yield ' Soon.';
    }`,
  );
  await reader.starts('node agent.mjs', /(ready)/);
  const [ann, agent] = ['ann', 'agent'].map((user) => server.token(user, 'phone'));
  const { conversation_id } = await server.call(ann, 'Groups.Create', {
    request_id: '1',
    name: 'Club',
    join_rule: 'OPEN',
  });
  const call = (method, request) => server.call(ann, method, { conversation_id, ...request });
  await server.call(agent, 'Groups.Join', { conversation_id });
  await call('Messages.Send', { content: { text: { text: 'Not for the agent' } } });
  const entities = [{ type: 'mention', offset: 0, length: 6, value: 'agent' }];
  const { seq } = await call('Messages.Send', { content: { text: { text: '@Agent when?', entities } } });
  await until('@AGENT WHEN?', async () => {
    const [stream] = (await call('Assistants.OpenAnswers')).answers ?? [];
    return stream && (await call('Assistants.Text', { seq: stream.question })).text;
  });
  await reader.adds('seen', '');
  await until([['agent', seq, '@AGENT WHEN? Soon.']], async () =>
    (await call('Messages.History')).events.flatMap(({ by, body }) =>
      body?.generated ? [[by, body.reply_to, body.content.text.text]] : [],
    ),
  );
});

/** backend starts the server of the backend guide. `edit` can change the guide's kith.toml. */
async function backend(reader, edit = (config) => config) {
  Object.assign(reader.env, small, { KITH_CONFIG: 'kith.toml' });
  const code = Object.fromEntries((await codeBlocks('backend')).map((b) => [b.name, b.code]));
  await reader.runs(code.secret);
  await reader.adds('kith.toml', edit(code['kith.toml']));
  const ready = JSON.parse(await reader.starts('kith serve --json', /^({.*"internal".*})\n/m));
  const at = new URL(ready.http).host;
  reader.env.KITH_LISTEN__INTERNAL = new URL(ready.internal).host;
  await reader.hasServerClient();
  for (const name of ['token.mjs', 'shop.mjs', 'hooks.mjs'])
    await reader.adds(name, code[name].replace(defaultAddress, at));
  const runs = (commands) => reader.runs(commands.replaceAll(defaultAddress, at));
  const sign = (user) =>
    runs(
      `node --input-type=module -e "import { token } from './token.mjs'; process.stdout.write(await token('${user}', 'phone'))"`,
    );
  const createKey = async (scopes) => (await runs(`kith key create test --scope ${scopes}`)).trim();
  const caller = (token, user) => async (method, request) => {
    const headers = { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json', Connection: 'close' };
    if (user) headers['Kith-User'] = user;
    const response = await fetch(`http://${at}/v1/${method}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(request),
    });
    return response.json();
  };
  return { code, runs, sign, createKey, caller };
}

/** contactSeller creates two users with a server key, and sends three messages from the buyer to the seller. */
async function contactSeller({ createKey, caller }) {
  const key = await createKey('users,read,write');
  for (const user_id of ['buyer', 'seller']) await caller(key)('Users.Create', { user_id });
  const buyer = caller(key, 'buyer');
  const { conversation_id } = await buyer('Directs.Open', { user_id: 'seller' });
  const send = () => buyer('Messages.Send', { conversation_id, content: { text: { text: 'Is it available?' } } });
  for (let i = 0; i < 3; i++) assert.ok((await send()).seq);
  const seller = caller(key, 'seller');
  const unread = async () => (await seller('Dialogs.List', { totals: true })).totals?.unread ?? 0;
  return { conversation_id, send, seller, unread };
}

test("with the backend guide's configuration, a buyer's messages are unread for the seller", async (reader) => {
  const { send, unread } = await contactSeller(await backend(reader));
  assert.equal((await send()).reason, undefined);
  await until(4, unread);
});

test('with message requests, a buyer is limited until the backend accepts for the seller', async (reader) => {
  const guide = await backend(reader, (config) => config.replace('policy.message_requests = false', ''));
  const { conversation_id, send, seller, unread } = await contactSeller(guide);
  assert.equal((await send()).reason, 'message_request_limit_reached');
  await until(3, unread);
  await seller('Directs.Accept', { conversation_id });
  assert.equal((await send()).reason, undefined);
  await until(4, unread);
});

test("the import guide's history is imported once", async (reader) => {
  const { runs } = await backend(reader);
  const code = Object.fromEntries((await codeBlocks('import')).map((b) => [b.name, b.code]));
  await reader.adds('history.jsonl', code['history.jsonl']);
  const command = code.import.replace('kith import', `$& --addr ${defaultAddress}`);
  assert.match(await runs(command), /created\n\nMessages imported: 4\. Already imported: 0\. Files uploaded: 1 /);
  assert.match(await runs(command), /Messages imported: 0\. Already imported: 4\. Files uploaded: 0 /);
});

test('a backend gets tokens for a stored tenant, but not for a configured one without accounts', async (reader) => {
  const { code, runs, createKey, caller } = await backend(reader);
  const acme = caller(await createKey('sign_in'));
  for (const method of ['Users.Token', 'Users.SetPassword'])
    assert.equal((await acme(method, { user_id: 'ann' })).reason, 'sign_in_not_enabled');
  const [, token] = (await runs(code.issue)).match(/"access_token":"(.*?)"/);
  assert.ok((await caller(token)('Groups.Create', { request_id: '1', name: 'Notes' })).conversation_id);
});

test('a backend gets tokens for a configured tenant with built-in accounts', async (reader) => {
  const { createKey, caller } = await backend(reader, (config) => config.replace(/keys\.hs256.*/, 'accounts = "kith"'));
  const acme = caller(await createKey('users,sign_in'));
  await acme('Users.Create', { user_id: 'ann' });
  assert.ok((await acme('Users.Token', { user_id: 'ann', device_id: 'phone' })).access_token);
});

test('a backend signs tokens, manages a group with a key, and fetches a file as its author', async (reader) => {
  const { code, runs, sign, createKey, caller } = await backend(reader);
  reader.env.TOKEN = await sign('ann');
  const ann = caller(reader.env.TOKEN);
  const { conversation_id } = await ann('Groups.Create', { request_id: 'own', name: 'Notes' });
  assert.match(await runs(`${code.key}node shop.mjs`), /user_id: 'zoe'/);

  const { ref } = JSON.parse(
    await runs(
      `curl -s "http://${defaultAddress}/v1/uploads?filename=a.txt" -H "Authorization: Bearer $TOKEN" --data-binary hello`,
    ),
  );
  const { seq } = await ann('Messages.Send', { conversation_id, content: { file: { media: { ref } } } });
  Object.assign(reader.env, {
    REF: ref,
    CHAT: conversation_id,
    SEQ: seq,
    KEY: await createKey('read'),
  });
  assert.equal(await runs(`${code.file}cat file`), 'hello');
  assert.match(
    await runs(`curl -s "http://${defaultAddress}/v1/files/$REF" -H "Authorization: Bearer $KEY"`),
    /requires a key with the moderate scope/,
  ); // Without a user, a server key can download only reported files.
});

test("the backend guide's handler masks an email address", async (reader) => {
  const receiver = await reader.link();
  reader.env.WEBHOOK_SECRET = `whsec_${randomBytes(32).toString('base64')}`;
  const webhook = `[tenants.acme.webhook]
    url = "${receiver.url}"
    secret = "${reader.env.WEBHOOK_SECRET}"
    check = "refuse"
    insecure_http = true
    insecure_private_addresses = true`;
  const { sign, caller } = await backend(reader, (config) => config + webhook);
  await reader.adds(
    'main.mjs',
    `import { createServer } from 'node:http';
    import { handler } from './hooks.mjs';
    const server = createServer(handler).listen(0, '127.0.0.1', () => console.log('port', String(server.address().port)));`,
  );
  receiver.to = await reader.starts('node main.mjs', /port (\d+)\n/);
  const ann = caller(await sign('ann'));
  const { conversation_id } = await ann('Groups.Create', { request_id: '1', name: 'Write to ann@example.org' });
  assert.equal((await ann('Groups.Get', { conversation_id })).name, 'Write to [hidden]');
});

/**
 * fits checks that `got` contains everything in `want`. A string such as "$name" captures the actual value in
 * `values`.
 */
function fits(got, want, values) {
  if (typeof want === 'string' && want.startsWith('$')) assert.ok((values[want.slice(1)] = got), want);
  else if (typeof want !== 'object') assert.equal(got, want);
  else
    for (const key of Object.keys(want))
      fits(got[key] ?? assert.fail(`${JSON.stringify(got)} has no ${key}`), want[key], values);
}

test('the server says what the transcript says', async (reader) => {
  const token = shared.server.token('ann', 'own');
  const { conversation_id: group } = await shared.server.call(token, 'Groups.Create', {
    request_id: '1',
    name: 'Club',
  });
  await until(1, async () => (await shared.server.call(token, 'Dialogs.List')).dialogs?.length);
  const values = { token, group };
  const transcript = (await codeBlocks('api'))
    .filter((b) => b.name === 'transcript')
    .map((b) => b.code)
    .join('');
  let socket, messages, unread;
  for (const line of transcript.replaceAll(/\n +/g, '').trim().split('\n')) {
    const json = line
      .slice(2)
      .replaceAll(/\$(\w+)/g, (word, name) => values[name] ?? word)
      .replaceAll(/:(\$\w+)/g, ':"$1"');
    if (line.startsWith('> {"id":1,')) {
      socket?.terminate();
      socket = new WebSocket(`ws://${address()}/connection/websocket`);
      reader.ends.push(() => socket.terminate());
      [messages, unread] = [on(socket, 'message', { signal: AbortSignal.timeout(120_000) }), []];
      await once(socket, 'open');
    }
    if (line.startsWith('>')) {
      socket.send(json);
      continue;
    }
    // Pings and pushes of other channels may come at any time.
    const want = JSON.parse(json);
    const meant = (got) =>
      got.id === want.id &&
      got.push?.channel === want.push?.channel &&
      got.push?.message?.data.type === want.push?.message?.data.type;
    while (!unread.some(meant)) {
      const lines = String((await messages.next()).value[0])
        .trim()
        .split('\n');
      if (lines.includes('{}')) socket.send('{}');
      unread.push(...lines.map((l) => JSON.parse(l)));
    }
    fits(unread.splice(unread.findIndex(meant), 1)[0], want, values);
  }
  assert.ok(values.epoch);
});

test('the client without an SDK answers each message once, also those that it has missed', async (reader) => {
  const network = await reader.link(shared.server.port);
  await reader.hasPackages();
  await reader.adds(
    'echo.mjs',
    (await codeBlocks('api')).find((b) => b.name === 'echo.mjs').code.replace(':8000', `:${network.port}`),
  );
  reader.env.KITH_TOKEN = shared.server.token('echo', 'bot');
  await reader.starts('node echo.mjs', /connected/);
  const ann = await new Fixture().apiUser('Ann');
  const { conversation_id } = await ann.call('Directs.Open', { user_id: 'echo' });
  const echoes = async () =>
    (await ann.call('Messages.History', { conversation_id })).events
      .filter((e) => e.by === 'echo')
      .map((e) => e.body.content.text.text);
  await ann.says(conversation_id, 'one');
  await until(['one'], echoes);
  network.cut();
  await ann.says(conversation_id, 'two');
  network.restore();
  await until(['one', 'two'], echoes);
});

test('the function for sync brings a device up to date', async (reader) => {
  for (const { name, code } of await codeBlocks('sync')) if (name) await reader.adds(name, code);
  const { sync } = await import(`${reader.dir}/sync.mjs`);
  const fixture = new Fixture();
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
  const conversation_id = await fixture.group('Club', ann, bob);
  const device = { dialogs: new Map() };
  const has = (...dialogs) =>
    until(dialogs, async () => {
      await sync((method, request) => bob.call(method, request), device);
      return [...device.dialogs.values()].map((d) => [...d.messages.values()].map((m) => m.body.content.text.text));
    });
  await has([]);
  const seqs = [];
  for (const text of 'abc') seqs.push(await ann.says(conversation_id, text));
  await has([...'abc']);
  await ann.call('Messages.Edit', { conversation_id, seq: seqs[0], content: { text: { text: 'A' } } });
  await ann.call('Messages.Revoke', { conversation_id, seq: seqs[1] });
  await bob.call('Messages.Delete', { conversation_id, seqs: [seqs[2]] });
  await has(['A']);
  const many = Array.from({ length: 22 }, (_, i) => `${i}`);
  for (const text of many) await ann.says(conversation_id, text);
  await has(many.slice(-20));
  await bob.call('Groups.Leave', { conversation_id });
  await has();
});

test('the error helpers parse and translate server errors, and pass SDK errors through', async (reader) => {
  for (const { name, code } of await codeBlocks('api')) if (name === 'errors.mjs') await reader.adds(name, code);
  const { parseError, translate } = await import(`${reader.dir}/errors.mjs`);
  const ann = await new Fixture().apiUser('Ann');
  const client = (await community(reader, shared.server.port)).connect(ann.token);
  const group = await client.call('Groups.Create', { request_id: '1', name: 'Club' });
  const content = { text: { text: 'a'.repeat(10_000) } };
  const error = await client.call('Messages.Send', { ...group, content }).catch(parseError);
  assert.equal(error.reason, 'message_too_long');
  assert.match(translate(error), /más de \d+ caracteres/);
  assert.equal(translate(parseError({ code: 1, message: 'timeout' })), 'timeout');
});

test('the types can be installed from the server, and find a mistake', async (reader) => {
  const [install, typed] = (await codeBlocks('api')).filter((b) => ['install', 'typed.ts'].includes(b.name));
  await reader.adds('package.json', '{"type": "module"}');
  await reader.runs(install.code.replace(defaultAddress, address()));
  await reader.adds(
    typed.name,
    `${typed.code}\n// @ts-expect-error\n(call: Call) => call('Messages.Send', { conversation_id: 'one' });`,
  );
  await reader.runs(`tsc --strict --noEmit --module nodenext --lib es2020 ${typed.name}`);
});

test('curl sends an image, and tus-js-client a video over a network that keeps breaking', async (reader) => {
  const token = shared.server.token('filmer', 'camera');
  const { conversation_id } = await shared.server.call(token, 'Groups.Create', { request_id: '1', name: 'Films' });
  const network = await reader.link(shared.server.port);
  Object.assign(reader.env, { KITH: `http://127.0.0.1:${network.port}`, TOKEN: token, CHAT: conversation_id });
  const code = Object.fromEntries((await codeBlocks('files')).map((b) => [b.name, b.code]));
  await reader.adds('photo.jpg', await readFile(resolvePath('../../docs/images/town.webp')));
  await reader.runs(code.upload);
  assert.equal((await readFile(`${reader.dir}/small.jpg`)).readUInt16BE(), 0xffd8);

  const video = Buffer.concat([
    await readFile(resolvePath('../../internal/media/testdata/video.webm')),
    Buffer.from('18538067ff1f43b675ffa31180000181', 'hex'), // A segment, a cluster, and a block with these bytes.
    randomBytes(24 << 20),
  ]);
  await Promise.all([reader.hasPackages(), reader.adds('video.webm', video), reader.adds('tus.mjs', code['tus.mjs'])]);
  let [cuts, sent] = [0, 0];
  network.server.on('connection', (socket) => {
    let here = 0;
    socket.on('data', ({ length }) => {
      sent += length;
      if ((here += length) > 7 << 20 && !socket.destroyed) cuts += !!socket.destroy();
    });
  });
  const ref = (await reader.runs('node tus.mjs')).trim();
  assert.ok(cuts >= 3 && sent < 2 * video.length, `${cuts} cuts, ${sent} bytes`);
  // Skip the header, from which the server has removed the metadata.
  await reader.runs(`curl -sf "$KITH/v1/files/${ref}" -H "Authorization: Bearer $TOKEN" | cmp -i 2000 - video.webm`);
});
