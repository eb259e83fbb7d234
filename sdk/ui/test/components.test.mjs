// Tests the components in Chromium, against a real server with the standard profile.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { browserTest, browserTests } from '../../../web/test/browser-test.mjs';
import { passTime } from '../../../web/test/fake-clock.mjs';
import { launch, shared, until, which } from '../../../web/test/fixture.mjs';
import { sampleImage, upload } from '../../../web/test/samples.mjs';
import { Server } from '../../../web/test/server.mjs';
import { FakeModel } from '../../../web/test/fake-model.mjs';
import { serveTools, streamAs } from '../../../web/test/streams-fixture.mjs';
import { AppUser, serveApp } from './fixture.mjs';

let site;

before(async () => {
  site = await serveApp();
  delete process.env.KITH_PACKAGES; // `kith key` would take it for a setting.
  shared.server = await Server.startWithDefaults('standard', [`origins=${site.origin}`]);
  shared.browser = await launch(which('chromium-headless-shell') || which('chromium'));
});

after(async () => {
  site?.close();
  await shared.stop();
});

function appTest(name, body) {
  browserTest(name, body);
  test(name, browserTests.pop().run);
}

/** openChat opens Ann's chat with Bob in the app. */
async function openChat(fixture) {
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
  const chat = await fixture.direct(ann, bob);
  await bob.says(chat, 'Hello');
  const app = await AppUser.open(site.origin, ann);
  await app.presses(/^Bob/);
  await app.sees('Hello');
  return { app, ann, bob, chat };
}

const loadedImages = (page) =>
  page.locator('img').evaluateAll((images) => images.filter((image) => image.naturalWidth > 300).length);

async function contents(user, conversation_id) {
  const { events = [] } = await user.call('Messages.History', { conversation_id });
  return events.flatMap((event) => event.body?.content ?? []);
}

const countRequests = async (user) => (await user.call('Dialogs.List', { requests: true })).dialogs?.length;

const texts = async (user, chat) => (await contents(user, chat)).flatMap(({ text }) => text?.text ?? []).sort();

appTest('the app and the web client exchange text, photos, reactions and thread replies', async (fixture) => {
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.person('Bob')];
  const group = await fixture.group('Sunday paddle', bob, ann);
  const app = await AppUser.open(site.origin, ann);
  await bob.opens('Sunday paddle');
  await bob.writes('Where do we meet?');
  await app.presses(/^Sunday paddle.* 1 unread/);
  await app.sees('Where do we meet?');
  await until(1, async () => {
    await bob.begins('.');
    return app.text('Bob is typing…').count();
  });

  await app.chooses('Reply', 'Where do we meet?');
  await app.writes('At the pear');
  await bob.sees('At the pear');
  await app.chooses('Edit', 'At the pear');
  await app.field.fill('At the pier');
  await app.checkScreen('edit');
  await app.presses('Save');
  await bob.sees('At the pier');

  await bob.reacts('👍', 'At the pier');
  await app.page.getByRole('checkbox', { name: '👍 1' }).click();
  await bob.log.getByRole('button', { name: /👍.*2/ }).waitFor();

  await bob.writes('How is the water?');
  await app.chooses('Reply', 'How is the water?');
  await app.attaches('Choose a photo', await sampleImage('bay', 900, 600));
  await app.page.getByRole('textbox', { name: 'Add a caption' }).fill('Calm');
  await app.checkScreen('caption');
  await app.presses('Send');
  await bob.sees('Calm');
  await until(1, () => loadedImages(bob.log));
  const { events } = await ann.call('Messages.History', { conversation_id: group });
  assert.ok(events.find(({ body }) => body.content?.image).body.reply_to, 'the photo is a reply');
  await until(1, () => loadedImages(app.page));

  await app.chooses('Reply in thread', 'At the pier');
  await app.writes('The north pier');
  await bob.log.getByRole('link', { name: '1 reply' }).click();
  const thread = bob.page.getByRole('region', { name: 'Thread', exact: true });
  await thread.getByText('The north pier').waitFor();
  await thread.getByRole('textbox').fill('See you there');
  await thread.getByRole('textbox').press('Enter');
  await app.sees('See you there');
  await app.checkScreen('thread');
  await app.presses('Back');
  await app.sees('2 replies');
  await app.checkScreen('group');

  await app.chooses('Delete', 'At the pier');
  await app.presses('Delete');
  await bob.seesNoMore('At the pier');
});

appTest("an app shows its backend's chats in its own way, with mentions and zoom", async (fixture) => {
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
  const key = shared.server.runCommand('key', 'create', 'shop', '--scope=users,moderate,system');
  const backend = (method, request) => shared.server.call(key, method, request);
  const details = {
    external_id: 'booking:1',
    custom_type: 'booking',
    metadata: 'Paid',
    avatar_url: 'https://127.0.0.1:1/a',
  };
  const user_ids = [ann.id, bob.id];
  const { conversation_id } = await backend('Groups.Create', { name: 'Piano', user_ids, details });
  await backend('Groups.Create', { request_id: 'other', name: 'Other', user_ids });
  await backend('Messages.Send', { conversation_id, content: { text: { text: 'Booked' } } });
  await bob.says(conversation_id, 'Welcome');
  await bob.call('Messages.Revoke', { conversation_id, seq: await bob.says(conversation_id, 'Oops') });
  const image = await sampleImage('bay', 900, 600);
  const app = await AppUser.open(site.origin, ann, { custom: '' }, {}, { [details.avatar_url]: image });
  await app.sees('Paid · Bob: Welcome'); // This device has never had the chat's messages.
  await app.sees('booking:1');
  assert.equal(await app.text('Other').count(), 0);
  await until(1, () => loadedImages(app.page));

  await app.presses(/^Piano/);
  await app.page.getByRole('note').getByText('Booked').waitFor();
  await backend('Groups.Change', { conversation_id, details: { metadata: 'Refunded' } });
  await app.sees('Refunded');
  await app.field.fill(' Hi @b');
  await app.page.getByRole('button', { name: 'Bob', exact: true }).waitFor();
  await app.checkScreen('mention');
  await app.presses('Bob');
  await app.field.fill(' 👋 Hi @Bob ');
  await app.presses('Send');
  const entities = [{ type: 'mention', offset: 6, length: 4, value: bob.id }];
  await until({ text: '👋 Hi @Bob', entities }, async () => (await contents(bob, conversation_id)).at(-1).text);

  await app.attaches('Choose a photo', image);
  await app.presses('Send');
  await app.page.getByRole('link', { name: 'Photo', exact: true }).locator('img').waitFor({ state: 'attached' });
  await app.page.getByRole('link', { name: 'Photo', exact: true }).click();
  const photo = app.page.getByRole('dialog').locator('img').first();
  const shows = (...want) => until(want, () => photo.boundingBox().then(({ x, width }) => [x, width].map(Math.round)));
  await shows(0, 390);
  await app.presses('Zoom in');
  await shows(-292, 975);
  await app.presses('Zoom out');
  const input = await app.page.context().newCDPSession(app.page);
  async function touch(from, to) {
    for (const [type, xs] of Object.entries({ touchStart: from, touchMove: to, touchEnd: [] }))
      await input.send('Input.dispatchTouchEvent', { type, touchPoints: xs.map((x, id) => ({ id, x, y: 390 })) });
  }
  await touch([145, 245], [95, 295]);
  await shows(-195, 780);
  await touch([50], [350]);
  await shows(0, 780); // The photo stops at its edge.
});

appTest('mentions survive the deletion of a neighbor, a failed send and an edit', async (fixture) => {
  const [ann, bob, cat] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob'), await fixture.apiUser('Cat')];
  const group = await fixture.group('Crew', ann, bob, cat);
  const app = await AppUser.open(site.origin, ann);
  const lastText = async () => (await contents(bob, group)).at(-1)?.text;
  const mention = { type: 'mention', length: 4, value: cat.id };
  await app.presses(/^Crew/);
  await app.field.fill('@b');
  await app.presses('Bob');
  await app.field.fill('@Bob @c');
  await app.presses('Cat');
  await app.field.fill('@Cat ');

  await app.page.evaluate(() => {
    globalThis.client.send = () => {
      delete globalThis.client.send;
      return Promise.reject(new Error('the disk is full'));
    };
  });
  await app.presses('Send');
  await app.sees('The disk is full');
  await app.presses('Send');
  await until({ text: '@Cat', entities: [mention] }, lastText);

  await until(0, () => app.page.evaluate(() => globalThis.client.outbox.items.value.length));
  await app.chooses('Edit', '@Cat');
  await app.field.fill('Hi @Cat');
  await app.presses('Save');
  await until({ text: 'Hi @Cat', entities: [{ ...mention, offset: 3 }] }, lastText);

  const filler = 'word '.repeat(2000);
  await app.field.fill(`${filler}@c`);
  await app.presses('Cat');
  await app.presses('Send');
  await app.sees(/^Not sent/);
  await app.chooses('Edit', /^word word/);
  await app.field.fill('word @Cat');
  await app.presses('Save');
  await until({ text: 'word @Cat', entities: [{ ...mention, offset: 5 }] }, lastText);
});

appTest('a user accepts a request, reports a message, and blocks the sender', async (fixture) => {
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
  const { conversation_id: chat } = await bob.call('Directs.Open', { user_id: ann.id });
  await bob.says(chat, 'Buy cheap watches');
  await until(1, () => countRequests(ann));
  const app = await AppUser.open(site.origin, ann, { peer: bob.id });
  await app.sees('Bob wants to message you.');
  await app.checkScreen('request');
  await app.presses('Accept');
  await app.field.waitFor();

  await app.text('Buy cheap watches').click({ button: 'right' });
  await app.checkScreen('menu');
  await app.presses('Report');
  await app.checkScreen('report');
  await app.presses('Spam');
  await app.presses('Close');
  await until(1, async () => (await ann.call('Cases.Mine')).cases?.length);

  await app.presses('More');
  await app.presses('Block');
  await app.presses('Block');
  await app.sees('You blocked this user.');
  await ann.hasSide(chat, 'CLOSED');
  await app.presses('Unblock');
  await app.field.waitFor();
});

appTest('a first message to a user creates the chat', async (fixture) => {
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
  const app = await AppUser.open(site.origin, ann, { peer: bob.id });
  await app.writes('Is the bike still available?');
  await until(1, () => countRequests(bob));
});

appTest("a channel's owner edits and deletes a post", async (fixture) => {
  const ann = await fixture.apiUser('Ann');
  const { conversation_id: channel } = await ann.call('Channels.Create', { request_id: 'news', name: 'News' });
  await ann.says(channel, 'Open on Monday');
  const app = await AppUser.open(site.origin, ann);
  await app.presses(/^News/);
  await app.chooses('Edit', 'Open on Monday');
  await app.field.fill('Open on Tuesday');
  await app.presses('Save');
  await until(['Open on Tuesday'], () => texts(ann, channel));
  await app.chooses('Delete', 'Open on Tuesday');
  await app.presses('Delete');
  await until([], () => texts(ann, channel));
});

appTest('a user who is removed from a group can still copy their unsent text', async (fixture) => {
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
  const group = await fixture.group('Club', bob, ann);
  const app = await AppUser.open(site.origin, ann);
  await app.presses(/^Club/);
  app.link.cut();
  await app.writes('Queued');
  await app.field.fill('Typed');
  await bob.call('Groups.Remove', { conversation_id: group, user_id: ann.id });
  app.link.restore();
  await app.sees('Not sent: Queued');
  await app.sees('Not sent: Typed');
  await app.checkScreen('removed');
  await app.presses('Back');
  await app.presses('Close');
  await until(0, () => app.text('Not sent: Queued').count());
});

appTest('a user blocks and unblocks a member, and leaves the group', async (fixture) => {
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
  await bob.says(await fixture.group('Club', bob, ann), 'Welcome');
  const app = await AppUser.open(site.origin, ann, { noThreads: '' });
  const isBlocked = () => app.page.evaluate((id) => Boolean(globalThis.client.user(id).value.blocked), bob.id);
  await app.presses(/^Club/);
  await app.text('Welcome').last().click({ button: 'right' });
  await app.sees('Block');
  assert.equal(await app.page.getByText('Reply in thread').count(), 0);
  await app.presses('Block');
  await app.page.getByText(/In a group, you’ll see their messages/).waitFor();
  await app.presses('Block');
  await until(true, isBlocked);
  await app.chooses('Unblock', 'Welcome');
  await until(false, isBlocked);
  await app.presses('More');
  await app.presses('Leave');
  await app.checkScreen('leave');
  await app.presses('Leave');
  await app.sees('This chat isn’t available.');
  await app.presses('Back');
  await app.sees('No chats yet');
});

appTest('a chat opens at its first unread message, and only what was visible is read', async (fixture) => {
  const { app, ann, bob, chat } = await openChat(fixture);
  const unread = async () => (await ann.call('Dialogs.List')).dialogs[0].state.unread ?? 0;
  const isOnScreen = async (text) => {
    const [box] = await app.text(text).evaluateAll((all) => all.map((e) => e.getBoundingClientRect().toJSON()));
    return box?.top > 56 && box.bottom < (await app.field.boundingBox()).y;
  };
  async function sendUnread(prefix, count) {
    for (let i = 1; i <= count; i++) {
      await bob.says(chat, `${prefix} ${i}`);
      await app.page.waitForTimeout(50); // The server allows 20 requests per second.
    }
  }
  async function expectJump(prefix, count) {
    await until(true, () => isOnScreen(`${prefix} 1`));
    await until(true, async () => (await unread()) < count);
    assert.ok((await unread()) > count - 20, 'the messages below the screen stay unread');
    assert.ok(await isOnScreen('New messages'));
    await app.checkScreen(`unread-${prefix}`);
    await app.presses('Go to the latest messages');
    await until(0, unread);
    await until(true, () => isOnScreen(`${prefix} ${count}`));
  }

  // There are more messages than one page of history holds.
  await until(0, unread);
  await app.presses('Back');
  await sendUnread('Closed', 70);
  await app.page.reload();
  await app.presses(/^Bob.* 70 unread/);
  await expectJump('Closed', 70);

  app.link.cut();
  await app.sees('Connecting…');
  await sendUnread('Offline', 25);
  app.link.restore();
  await expectJump('Offline', 25);

  // After a long gap, the SDK replaces the loaded messages. The list must not mistake that for scrolling to the end.
  await app.page.mouse.move(200, 300);
  await app.page.mouse.wheel(0, -400);
  await app.page.getByRole('button', { name: 'Go to the latest messages' }).waitFor();
  app.link.cut();
  await app.sees('Connecting…');
  await sendUnread('Gap', 60);
  app.link.restore();
  await expectJump('Gap', 60);

  // The list still follows messages that arrive while the user is reading.
  await sendUnread('Live', 15);
  await until(true, () => isOnScreen('Live 15'));
  await until(0, unread);
  assert.equal(await isOnScreen('New messages'), false);
});

appTest('tall photos below the screen stay unread', async (fixture) => {
  const { app, ann, bob, chat } = await openChat(fixture);
  const unread = async () => (await ann.call('Dialogs.List')).dialogs[0].state.unread ?? 0;
  await until(0, unread);
  await app.presses('Back');
  for (let i = 0; i < 4; i++) {
    const media = await upload(bob, await sampleImage('dawn', 600, 1200));
    await bob.call('Messages.Send', { conversation_id: chat, content: { image: { media, width: 600, height: 1200 } } });
  }
  await app.presses(/^Bob.* 4 unread/);
  await until(2, unread);
});

appTest('without a network, the app starts, keeps a draft, and sends later', async (fixture) => {
  const { app, bob, chat } = await openChat(fixture);
  await app.field.fill('A draft');
  await app.presses('Back');
  await app.page.evaluate(() => globalThis.client.close());
  app.link.cut();
  await app.page.reload();
  await app.sees('Connecting…');
  await app.presses(/^Bob/);
  await app.sees('Hello');
  await until('A draft', () => app.field.inputValue());
  await app.presses('Send');
  await app.attaches('Choose a photo', await sampleImage('dawn', 900, 600));
  await app.presses('Send');
  await app.sees('Uploading… 0%');
  await app.checkScreen('offline');

  app.link.restore();
  await until(['A draft', 'Hello'], () => texts(bob, chat));
  await until(1, () => loadedImages(app.page));
});

appTest('text that is written after the session ended is kept until the next sign-in', async (fixture) => {
  const { app, ann, bob, chat } = await openChat(fixture);
  const { fetchToken } = app;
  await app.page.evaluate(() => globalThis.client.close());
  app.fetchToken = () => undefined;
  await app.page.reload();
  await app.sees(/^You’re signed out/);
  await app.presses(/^Bob/);
  await app.writes('Still here');
  await app.sees('The user is signed out');
  await app.checkScreen('signed-out');
  await app.presses('Back');
  ann.errors.length = 0; // The SDK logs that the session ended.

  app.fetchToken = fetchToken;
  await app.page.reload();
  await app.presses(/^Bob/);
  await app.presses('Send');
  await until(['Hello', 'Still here'], () => texts(bob, chat));
});

appTest('a rejected message, a rejected upload and a denied permission are explained', async (fixture) => {
  const { app, ann, bob, chat } = await openChat(fixture);
  ann.refusals.push(413);
  const reject = (route) => {
    const headers = { 'Access-Control-Allow-Origin': site.origin };
    return route.fulfill({ status: 413, headers, json: { code: 'too_large', detail: 'the file is too large' } });
  };
  await app.page.route('**/v1/uploads**', reject);
  await app.attaches('Choose a file', { name: 'plan.txt', mimeType: 'text/plain', buffer: Buffer.from('North pier') });
  await app.sees('Not sent: The file is too large');
  await app.page.unroute('**/v1/uploads**');
  await app.presses('Retry');
  await until(true, async () => (await contents(bob, chat)).some(({ file }) => file?.name === 'plan.txt'));

  const longText = 'word '.repeat(20_000).trim();
  await app.writes(longText);
  await app.sees(/^Not sent/);
  await app.presses('Attach');
  await app.presses('Take a photo');
  await app.sees(/^Allow access/);
  await app.checkScreen('errors');
  await app.chooses('Edit', longText);
  assert.equal(await app.field.inputValue(), longText);
  await app.field.fill('A shorter text');
  await app.presses('Save');
  await until(['A shorter text', 'Hello'], () => texts(bob, chat));
  await until(0, () => app.text(/^Not sent/).count());
});

appTest('all content is readable, also with large text and from right to left', async (fixture) => {
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
  const chat = await fixture.direct(ann, bob);
  const send = (content) => bob.call('Messages.Send', { conversation_id: chat, content });
  const entities = [
    { type: 'bold', length: 4 },
    { type: 'code', offset: 6, length: 4 },
    { type: 'spoiler', offset: 15, length: 6 },
  ];
  await send({ text: { text: 'Bold, code and secret at https://example.org/map', entities } });
  await send({ image: { media: await upload(bob, await sampleImage('dawn', 900, 400)), caption: 'This morning' } });
  await send({ file: { media: await upload(bob, { name: 'tides.txt', buffer: 'high' }), name: 'tides.txt' } });
  const { seq } = await send({ custom: { type: 'hologram', data: btoa('{}') } });
  await ann.says(chat, 'مرحبا، أراك غدا!');
  await bob.call('Reactions.React', { conversation_id: chat, request_id: 'react', seq, emoji: ['❤️'] });
  await fixture.group('Sunday paddle', bob, ann).then((group) => bob.says(group, 'Who needs a life jacket?'));
  await ann.call('Groups.Create', { request_id: 'secrets', name: 'Secrets', encrypted: true });

  const app = await AppUser.open(site.origin, ann);
  await app.presses(/^Secrets/);
  await app.sees(/^This chat is end-to-end encrypted/);
  assert.equal(await app.field.count(), 0);
  await app.checkScreen('encrypted');

  const url = app.page.url();
  for (const [name, query] of Object.entries({ default: '', large: '&fontSize=28', rtl: '&dir=rtl' })) {
    await app.page.goto(url + query);
    await app.sees(/life jacket/);
    await app.checkScreen(`list-${name}`);
    await app.presses(/^Bob/);
    await app.sees('Unsupported message');
    await until(1, () => loadedImages(app.page));
    await app.checkScreen(`chat-${name}`);
  }
  assert.equal(await app.text(/secret/).count(), 0);
  await app.page.getByRole('link', { name: 'Show spoiler' }).click();
  await app.sees('secret');
  await app.page.getByRole('link', { name: 'Photo' }).click();
  await until(1, () => loadedImages(app.page.getByRole('dialog')));
  await app.checkScreen('photo');
});

appTest('among 10,000 messages, a new one renders only its row and its neighbor', async (fixture) => {
  const ann = await fixture.apiUser('Ann');
  const { conversation_id } = await ann.call('Imports.Group', { source_id: 'diary', name: 'Diary' });
  const start = Date.now() - 86_400_000;
  for (let first = 1; first < 10_000; first += 100) {
    const messages = Array.from({ length: 100 }, (_, i) => ({
      source_id: String(first + i),
      at: start + first + i,
      author: { user_id: ann.id },
      content: { text: { text: `Entry ${first + i}` } },
    }));
    await ann.call('Imports.Messages', { conversation_id, messages });
  }
  await ann.says(conversation_id, 'Neighbor');
  const app = await AppUser.open(site.origin, ann, {}, { fakeClock: true });
  await app.presses(/^Diary/);
  await app.sees('Neighbor');

  // Scrolling up loads older messages, and a new message does not move the list.
  await app.page.mouse.move(200, 300);
  await until(true, async () => {
    await app.page.mouse.wheel(0, -600);
    return (await app.text(/^Entry 98\d\d$/).count()) > 0;
  });
  const numbers = (await app.text(/^Entry \d+$/).allInnerTexts()).map((text) => Number(text.split(' ')[1]));
  assert.deepEqual(
    numbers,
    numbers.toSorted((a, b) => a - b),
    'screen readers follow the order of the document',
  );
  await app.presses('Go to the latest messages');

  // The open timeline keeps all messages loaded. Loading them with the list on screen would take much longer.
  await app.presses('Back');
  const loaded = await app.page.evaluate(async (chat) => {
    const timeline = globalThis.client.timeline(chat);
    const waitForRateLimit = () => new Promise((resolve) => setTimeout(resolve, 1000));
    while (timeline.hasOlder.value) await timeline.loadOlder().catch(waitForRateLimit);
    return timeline.messages.value.length;
  }, conversation_id);
  assert.equal(loaded, 10_001);
  await app.presses(/^Diary/);
  await app.sees('Neighbor');
  const takeRendered = () => app.page.evaluate(() => [...new Set(globalThis.rendered.splice(0))].sort());
  await until([], () => passTime(app.page, 1000).then(takeRendered));
  await ann.says(conversation_id, 'New');
  await app.sees('New');
  assert.deepEqual(await takeRendered(), ['Neighbor', 'New']);
  await until(true, async () => (await app.text('New').boundingBox()).y < (await app.field.boundingBox()).y);
});

appTest('a streamed message can be stopped, is labeled, and shows its whole text', async (fixture) => {
  const { app, bob, chat } = await openChat(fixture);
  const result = streamAs(bob, chat, `<b>Once</b> ${'upon '.repeat(900)}the end`);
  await app.sees(/^<b>Once<\/b>.*the end/);
  await app.presses('Stop');
  assert.deepEqual(await result, { outcome: 'ended' });
  await app.sees(/^AI-generated · Stopped · /);
  assert.equal(await app.text(/the end/).count(), 0);
  await app.presses('Show full answer');
  await app.sees(/the end/);
});

appTest('the asker allows a tool call', async (fixture, t) => {
  const model = (fixture.model = await FakeModel.start());
  const { calls, settings } = await serveTools(t);
  settings.push(`origins=${site.origin}`, `assistants.sage.url=${model.url}`, 'assistants.sage.model=tern');
  fixture.server = await Server.start(...settings);
  const ann = await fixture.apiUser('Ann');
  await ann.call('Consents.Give', { purpose: 'assistants', version: 1 });
  await ann.says((await ann.call('Directs.Open', { user_id: 'assistant~sage' })).conversation_id, 'Cancel it');
  const app = await AppUser.open(site.origin, ann);
  await app.presses(/Cancel it/);
  (await model.asked()).calls('cancel', { day: 'tue' });
  await app.sees('{"day":"tue"}');
  await app.checkScreen('tool-call');
  await app.presses('Allow');
  (await model.asked()).ends('Canceled.');
  await app.sees('Canceled.');
  assert.deepEqual(calls, [{ day: 'tue' }]);
});
