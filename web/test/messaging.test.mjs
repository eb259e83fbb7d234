// Tests sending and receiving messages, online and offline.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

const numbered = /\b[ab]-\d+(?!\d)/g;
const count = (n, what) => Array.from({ length: n }, (_, i) => what(i + 1));

browserTest('two people write at once, one is cut off: both read the same, once, in order', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  const talk = await fixture.direct(ann, bob);
  await ann.opens('Bob');
  await bob.opens('Ann');
  await bob.installWorker();

  const writes = async (person, letter) => {
    for (const words of count(12, (i) => `${letter}-${i}`)) await person.writes(words);
  };
  const both = Promise.all([writes(ann, 'a'), writes(bob, 'b')]);
  await bob.sees('a-3');
  bob.link.cut();
  await both;
  bob.link.restore();
  await bob.sees('a-12');
  bob.link.silence(); // Bob's messages may reach the server, but he gets no acknowledgment.
  await ann.writes('a-13');
  await bob.writes('b-13');
  bob.link.cut();
  bob.link.restore();
  await bob.sees('a-13');
  await ann.sees('b-13');

  const { events } = await ann.call('Messages.History', { conversation_id: talk, limit: 100 });
  const said = events.flatMap((e) => e.body.content?.text.text ?? []);
  assert.equal(said.length, 26);
  for (const letter of ['a', 'b'])
    assert.deepEqual(
      said.filter((s) => s[0] === letter),
      count(13, (i) => `${letter}-${i}`),
    );
  await until(said, () => ann.reads(numbered));
  await until(said, () => bob.reads(numbered));
});

browserTest('what was written without a network is sent once, also by a page that is opened later', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  await fixture.direct(ann, bob);
  await ann.opens('Bob');
  await bob.opens('Ann');

  await ann.installWorker();
  ann.link.cut();
  await ann.writes('a-1');
  await ann.sees('a-1');
  await ann.closesPage();
  ann.link.restore();
  await ann.opensApp();
  await bob.sees('a-1');

  await ann.opens('Bob');
  ann.link.silence();
  await ann.writes('a-2'); // The message arrives, but Ann's page gets no acknowledgment.
  await bob.sees('a-2');
  await ann.closesPage();
  ann.link.cut();
  ann.link.restore();
  await ann.opensApp();
  await ann.opens('Bob');
  await ann.writes('a-3');
  await bob.sees('a-3');
  assert.deepEqual(await bob.reads(numbered), ['a-1', 'a-2', 'a-3']);
  assert.deepEqual(await ann.reads(numbered), ['a-1', 'a-2', 'a-3']);
});

browserTest('without a network the page opens with what was read', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.apiUser('Bob');
  await bob.says(await fixture.direct(ann, bob), 'read me later');
  await ann.opens('Bob');
  await ann.sees('read me later');
  await ann.installWorker();
  ann.link.cut();
  await ann.page.reload();
  await ann.sees('read me later');
  await ann.page.getByRole('status').getByText('You’re offline.').waitFor();
});

browserTest(
  'edits, read marks, reactions, typing and deletions reach the other person as they happen',
  async (fixture) => {
    const ann = await fixture.person('Ann');
    const bob = await fixture.person('Bob');
    await fixture.direct(ann, bob);
    await ann.opens('Bob');
    await bob.opens('Ann');

    await ann.writes('at sevn');
    await bob.sees('at sevn');
    await ann.log.getByText('read', { exact: true }).waitFor();
    await ann.edits('at sevn', 'at seven');
    await bob.sees('at seven');
    await bob.reacts('❤️', 'at seven');
    await ann.log.getByRole('button', { name: '❤️, 1' }).waitFor();
    await Promise.all([
      // The server sends a typing signal only every few seconds.
      ann.field.pressSequentially('or at half past seven', { delay: 300 }),
      bob.page.getByRole('status').getByText('Ann is typing').waitFor(),
    ]);
    await ann.revokes('at seven');
    await bob.seesNoMore('at seven');
    await bob.sees('Deleted message');
  },
);

browserTest('a quote says what the message says now, and leads to it', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  await fixture.direct(ann, bob);
  await ann.opens('Bob');
  await bob.opens('Ann');
  await ann.writes('at seven');
  await bob.sees('at seven');
  await bob.answers('at seven', 'fine');
  await ann.sees('fine');
  await ann.edits('at seven', 'at eight');
  for (const person of [ann, bob]) {
    await person.log.getByRole('link', { name: 'Go to original message' }).getByText('at eight').waitFor();
    await person.seesNoMore('at seven');
  }
});

for (const [what, word, fail] of [
  ['connection that was too slow', '"connect"', (socket) => socket.close({ code: 4013, reason: 'stale' })],
  [
    'sync that met a busy server',
    'Dialogs.Sync',
    (socket, { id }) => socket.send(JSON.stringify({ id, error: { code: 503, message: '{"code":"overloaded"}' } })),
  ],
]) {
  browserTest(`a ${what} is tried again`, async (fixture) => {
    const { ann, bob, talk } = await fixture.chat();
    await ann.closesPage();
    await bob.says(talk, 'hello');
    let tries = 0;
    await ann.context.routeWebSocket(/websocket/, (socket) => {
      const server = socket.connectToServer();
      socket.onMessage((sent) =>
        sent.includes(word) && !tries++ ? fail(socket, JSON.parse(sent)) : server.send(sent),
      );
    });
    await ann.opensApp();
    await until(true, () => tries > 1);
    await ann.row('hello').waitFor();
  });
}

browserTest('a slow sync shows a banner, and outlasts the five-second timeout of the SDK', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  await ann.page.reload(); // After the reload, the chat is in the device's cache.
  await ann.field.waitFor();
  await ann.closesPage();
  await bob.says(talk, 'hello');
  await ann.context.routeWebSocket(/websocket/, (socket) => {
    const server = socket.connectToServer();
    socket.onMessage((sent) => setTimeout(() => server.send(sent), sent.includes('Dialogs.Sync') ? 8000 : 0));
  });
  await ann.opensApp();
  await ann.page.getByText('Updating…').waitFor();
  await fixture.screenshot(ann, 'updating');
  await ann.row('hello').waitFor();
  await ann.page.getByText('Updating…').waitFor({ state: 'detached' });
});

browserTest('a partial sync keeps the chats, and shows a banner until the client has caught up', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  await bob.says(talk, 'before the outage');
  await ann.page.reload(); // After the reload, the chat is in the device's cache.
  await ann.row('before the outage').waitFor();
  await ann.closesPage();
  await bob.says(talk, 'missed');
  let isDown = true;
  await ann.context.routeWebSocket(/websocket/, (socket) => {
    const server = socket.connectToServer();
    socket.onMessage((sent) => {
      for (const line of sent.split('\n')) {
        const { id, rpc } = JSON.parse(line);
        if (!isDown || rpc?.method !== 'Dialogs.Sync') server.send(line);
        else socket.send(JSON.stringify({ id, rpc: { data: { token: rpc.data.token, partial: true } } }));
      }
    });
  });
  await ann.opensApp();
  const banner = ann.page.getByRole('status').filter({ hasText: 'Some chats are unavailable' });
  await banner.waitFor();
  await ann.row('before the outage').waitFor();
  await fixture.screenshot(ann, 'unavailable');
  isDown = false;
  await ann.row('missed').waitFor();
  await banner.waitFor({ state: 'detached' });
});

browserTest('a dead socket is replaced when the network or the page returns', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  const sockets = [];
  await ann.context.routeWebSocket(/websocket/, (socket) => {
    const state = { drops: () => false, probed: false };
    sockets.push(state);
    const server = socket.connectToServer();
    socket.onMessage((data) => {
      state.probed ||= data.includes('Messages.Limits');
      server.send(data);
    });
    server.onMessage((data) => {
      for (const line of data.split('\n')) if (line && !state.drops(line)) socket.send(line);
    });
  });
  await ann.page.reload();
  await bob.says(talk, 'connected');
  await ann.sees('connected');
  for (const type of ['online', 'visibilitychange']) {
    const count = sockets.length;
    const dead = sockets.at(-1);
    // After `online`, even a socket that answers must be replaced. A returning page probes it, and any data passes.
    dead.drops = (line) => type !== 'online' || line.includes('"push"');
    dead.probed = false;
    await bob.says(talk, `before ${type}`);
    await ann.page.evaluate((type) => document.dispatchEvent(new Event(type, { bubbles: true })), type);
    await until(true, () => sockets.length > count && (type === 'online' || dead.probed));
    await bob.says(talk, `after ${type}`);
    await ann.sees(`before ${type}`);
    await ann.sees(`after ${type}`);
  }
});

browserTest('what was read elsewhere while the network was gone is read here, too', async (fixture) => {
  const { ann, bob } = await fixture.chat();
  const choir = await fixture.group('Choir', bob, ann);
  await ann.row('Choir').waitFor();
  await ann.installWorker();
  const seq = await bob.says(choir, 'hello');
  await ann.row('1 unread').waitFor();
  ann.link.cut();
  await ann.call('Receipts.MarkRead', { conversation_id: choir, seq });
  ann.link.restore();
  await ann.row('1 unread').waitFor({ state: 'detached' });
});

browserTest('a message that overtakes a page of a sync stays', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  await ann.page.reload(); // After the reload, the chat is in the device's cache.
  await ann.field.waitFor();
  await ann.closesPage();
  await bob.says(talk, 'the early one');
  let release;
  await ann.context.routeWebSocket(/websocket/, (socket) =>
    socket.connectToServer().onMessage((got) => {
      if (got.includes('the early one') && !release) release = () => socket.send(got);
      else socket.send(got);
    }),
  );
  await ann.opensApp();
  await until(true, () => Boolean(release));
  await bob.says(talk, 'the late one');
  await ann.row('the late one').waitFor();
  release();
  await ann.row(/the late one.*2 unread/).waitFor();
});
