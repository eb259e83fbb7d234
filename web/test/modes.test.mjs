// The privacy settings of a single chat.

import assert from 'node:assert/strict';
import { Server } from './server.mjs';
import { browserTest } from './browser-test.mjs';
import { shared, until } from './fixture.mjs';

/** about opens a chat's details. */
async function about(person, chat) {
  await person.opens(chat);
  await person.page.getByRole('region', { name: chat }).getByRole('link', { name: chat }).click();
  await person.page.getByRole('switch', { name: 'Notifications' }).waitFor();
}

browserTest('who is discreet in a chat shows nobody what they read, and sees it of nobody', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.apiUser('Bob');
  const talk = await fixture.direct(ann, bob);
  await bob.says(talk, 'are you there?');
  await about(ann, 'Bob');
  await ann.page.getByRole('switch', { name: 'Hide read receipts and typing' }).check();
  const info = async () => (await ann.call('Dialogs.List')).dialogs[0].info;
  await until(true, async () => (await info()).discreet);
  await ann.says(talk, 'hello');
  const seq = await bob.says(talk, 'and now?');
  await ann.page.goBack();
  await ann.sees('and now?');
  await until(seq, async () => (await ann.call('Dialogs.List')).dialogs[0].state.read);
  await until(undefined, async () => (await bob.call('Dialogs.List')).dialogs[0].state.peer_read);
});

browserTest(
  'nothing is forwarded or copied from a protected chat, and both people see that it is one',
  async (fixture) => {
    const ann = await fixture.person('Ann');
    const bob = await fixture.person('Bob');
    const talk = await fixture.direct(ann, bob);
    await bob.says(talk, 'a secret');
    await ann.opens('Bob');
    await ann.sees('a secret');
    await about(bob, 'Ann');
    await bob.page.getByRole('switch', { name: 'Restrict forwarding' }).check();
    await ann.page.getByText('Forwarding is restricted in this chat').waitFor();
    await ann.log.getByText('a secret').click({ button: 'right' });
    await ann.page.getByRole('menuitem', { name: 'Reply', exact: true }).waitFor();
    await until(0, () => ann.page.getByRole('menuitem', { name: /Forward|Copy/ }).count());
    await ann.page.keyboard.press('Escape');
    await bob.page.getByRole('switch', { name: 'Restrict forwarding' }).uncheck();
    await ann.page.getByText('Forwarding is restricted in this chat').waitFor({ state: 'detached' });
    await ann.chooses('Forward', 'a secret');
  },
);

browserTest('a hidden chat is in no list and no search, and opens from the settings', async (fixture) => {
  const ann = await fixture.person('Ann');
  const [bob, eva] = [await fixture.apiUser('Bob'), await fixture.apiUser('Eva')];
  const talk = await fixture.direct(ann, bob);
  await eva.says(await fixture.direct(ann, eva), 'hi');
  await about(ann, 'Bob');
  await ann.page.getByRole('switch', { name: 'Hide this chat' }).check();
  await ann.row('Bob').waitFor({ state: 'detached' });
  await bob.says(talk, 'a surprise');
  await ann.page.getByRole('searchbox', { name: 'Search chats' }).fill('o');
  await ann.page.getByText('No results').waitFor();
  await ann.page.getByRole('link', { name: 'Settings' }).click();
  await ann.page.getByRole('link', { name: 'Privacy' }).click();
  await ann.page.getByRole('button', { name: 'Hidden chats' }).click();
  await ann.page.getByRole('dialog', { name: 'Hidden chats' }).getByRole('link', { name: 'Bob' }).click();
  await ann.sees('a surprise');
});

browserTest('a chat says that its messages delete themselves', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  const line = ann.page.getByText('New messages disappear after 7 days');
  await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 7 * 86_400 });
  await line.waitFor();
  await ann.page.reload();
  await line.waitFor();
  await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 0 });
  await ann.page.getByText('messages disappear').waitFor({ state: 'detached' });
  const notice = ann.page.getByRole('status').filter({ hasText: 'Disappearing messages were turned off' });
  await notice.getByRole('button', { name: 'OK' }).click();
  await ann.writes('This one stays');
  await until('This one stays', async () => (await bob.dialog(talk)).state.last?.body.content.text.text);
});

browserTest('a timer that was set behind a block is shown after the unblock', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  await ann.context.routeWebSocket(/websocket/, (socket) => {
    // Delay the unblock request, so that the page's other requests overtake it.
    const server = socket.connectToServer();
    socket.onMessage((sent) => setTimeout(() => server.send(sent), sent.includes('Privacy.Unblock') ? 1000 : 0));
  });
  await ann.page.reload();
  await ann.call('Privacy.Block', { user_id: bob.id });
  await ann.page.getByRole('button', { name: 'Unblock' }).waitFor();
  await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 7 * 86_400 });
  await ann.page.getByRole('button', { name: 'Unblock' }).click();
  await ann.page.getByText('New messages disappear after 7 days').waitFor();
});

browserTest('messages delete themselves on a device without a network, too', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  await bob.says(talk, 'for good');
  await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 86_400 });
  await bob.call('Pins.Pin', { conversation_id: talk, seq: await bob.says(talk, 'for a day') });
  await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 2 * 86_400 });
  const seq = await bob.says(talk, 'for two days');
  await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 0 });
  await bob.says(talk, 'an answer', { reply: { seq } });
  await ann.sees('an answer');
  await ann.page.getByRole('link', { name: 'Pinned for a day' }).waitFor();
  await ann.goesOffline();
  await ann.page.clock.setSystemTime(Date.now() + 86_400_000);
  await until(0, () => ann.page.getByText('for a day').count());

  const isKept = async () => (await ann.storedData()).includes('for two days');
  await ann.page.reload();
  await ann.sees('an answer');
  assert.ok(await isKept());
  await ann.page.clock.setSystemTime(Date.now() + 2 * 86_400_000);
  await until(0, () => ann.page.getByText('for two days').count());
  await until(false, isKept);
  await ann.sees('for good');
});

browserTest('a pinned message that is gone is not shown above the chat either', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  const line = ann.page.getByRole('link', { name: 'Pinned a secret' });
  for (const deletes of [
    () => bob.call('Directs.Clear', { conversation_id: talk }),
    () => ann.chooses('Delete for me', 'a secret'),
  ]) {
    await bob.call('Pins.Pin', { conversation_id: talk, seq: await bob.says(talk, 'a secret') });
    await line.waitFor();
    await deletes();
    await line.waitFor({ state: 'detached' });
  }
});

browserTest('the chat with somebody who is blocked can be hidden and deleted', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  await bob.says(talk, 'hello');
  await ann.call('Privacy.Block', { user_id: bob.id });
  await ann.page.getByRole('button', { name: 'Unblock' }).waitFor();
  await about(ann, 'Bob');
  await ann.page.getByRole('switch', { name: 'Hide this chat' }).waitFor();
  await ann.page.goBack();
  await ann.page.getByRole('button', { name: 'Delete chat' }).click();
  await ann.page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
  await until(undefined, async () => (await ann.call('Dialogs.List')).dialogs);
  await ann.row('Bob').waitFor({ state: 'detached' });
});

browserTest('in high contrast a switch shows whether it is on', async (fixture) => {
  const { ann } = await fixture.chat();
  await ann.page.emulateMedia({ forcedColors: 'active', reducedMotion: 'reduce' });
  await about(ann, 'Bob');
  const control = ann.page.getByRole('switch', { name: 'Notifications' });
  const on = await control.screenshot();
  await control.dispatchEvent('click'); // A real click would add hover and focus styles to the screenshot.
  await until(false, async () => on.equals(await control.screenshot()));
});

browserTest('a menu offers only what the server allows', async (fixture) => {
  const offered = async (page, opener) => {
    await opener();
    await page.getByRole('menuitem').first().waitFor();
    const all = await page.getByRole('menuitem').allInnerTexts();
    await page.keyboard.press('Escape');
    return all.filter((name) => /^(Edit|Delete for everyone)$/.test(name));
  };
  const about = (page, text) =>
    offered(page, () => page.getByRole('log').getByText(text, { exact: true }).click({ button: 'right' }));

  const { ann, bob, talk } = await fixture.chat(); // On this server, either user can delete any message for both.
  await bob.says(talk, 'his words');
  assert.deepEqual(await about(ann.page, 'his words'), ['Delete for everyone']);

  const server = await Server.start(
    'tenants.demo.policy.edit_window=0s',
    'tenants.demo.policy.revoke_window_direct=1m',
  );
  const page = await shared.browser.newPage({ locale: 'en' });
  try {
    const as = (user, method, body) =>
      fetch(`http://127.0.0.1:${server.port}/v1/${method}`, {
        method: 'POST',
        headers: { 'Content-Type': 'application/json', Authorization: `Bearer ${server.token(user, 'api')}` },
        body: JSON.stringify(body),
      }).then((reply) => reply.json());
    await as('bob', 'Profiles.Change', { first_name: 'Bob' });
    await as('ann', 'Profiles.Change', { first_name: 'Ann' });
    await as('bob', 'Directs.Open', { user_id: 'ann' });
    const { conversation_id } = await as('ann', 'Directs.Open', { user_id: 'bob' });
    for (const user of ['ann', 'bob'])
      await as(user, 'Messages.Send', { conversation_id, content: { text: { text: `by ${user}` } } });
    await page.clock.setSystemTime(Date.now() + 3_600_000); // The server's clock decides.
    await page.goto(`http://127.0.0.1:${server.port}/#token=${server.token('ann', 'browser')}`);
    await page.getByRole('link', { name: 'Bob' }).first().click();
    assert.deepEqual(await about(page, 'by ann'), ['Delete for everyone']);
    assert.deepEqual(await about(page, 'by bob'), []);
    await page.getByRole('button', { name: 'More' }).click();
    await page.getByRole('menuitem', { name: 'Clear history' }).click();
    await page.getByRole('dialog', { name: 'Clear history' }).waitFor();
    assert.equal(await page.getByRole('switch', { name: 'Also delete' }).count(), 0);
    await page.getByRole('button', { name: 'Cancel' }).click();
    await page.clock.setSystemTime(Date.now() + 3_600_000 + 61_000);
    assert.deepEqual(await about(page, 'by ann'), []);
  } finally {
    await page.close();
    await server.stop();
  }
});

browserTest('what was written under a timer is not sent without it, unless its author says so', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 86400 });
  await ann.page.getByText('New messages disappear').waitFor();
  await ann.writes('This one goes');
  await until(1, async () => (await bob.dialog(talk)).state.unread);
  await ann.goesOffline();
  await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 0 });
  await ann.writes('My PIN is 1234');
  ann.link.restore();
  await ann.page.getByText('extended or turned off').waitFor();
  await ann.page.getByText('New messages disappear').waitFor({ state: 'detached' });
  await fixture.screenshot(ann, 'timer-changed');
  await ann.chooses('Try again', 'My PIN is 1234');
  await until(2, async () => (await bob.dialog(talk)).state.unread);
});

browserTest(
  'the disappearing messages timer is cached, and a message fails if the timer ended while it was written',
  async (fixture) => {
    const { ann, bob, talk } = await fixture.chat();
    const banner = ann.page.getByText('New messages disappear');
    const lastText = async () => (await bob.dialog(talk)).state.last?.body.content.text.text;
    await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 86400 });
    await until(true, async () => (await ann.storedData()).includes('[86400,86400]'));
    await ann.context.routeWebSocket(/websocket/, (socket) => {
      // Make requests for the timer fail, so that the page must use its cache.
      const server = socket.connectToServer();
      socket.onMessage((sent) => server.send(sent.replace('Timers.AutoDelete', 'Timers.Nothing')));
    });
    await ann.page.reload();
    await banner.waitFor();
    await ann.writes('This one goes');
    await until('This one goes', lastText); // The page is now connected, and its outbox is empty.
    await ann.log.getByText('disappearing message').waitFor({ state: 'attached' });
    await ann.field.fill('My PIN is 1234');
    await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 0 });
    await banner.waitFor({ state: 'detached' });
    await until(true, async () => (await ann.storedData()).includes('[0,86400]'));
    await ann.field.press('Enter');
    await ann.page.getByText('extended or turned off').waitFor();
    await fixture.screenshot(ann, 'timer-ended');
    await ann.writes('Never mind');
    await until('Never mind', lastText);
  },
);

browserTest('a group says when somebody reads along whom one has blocked', async (fixture) => {
  const [ann, eve] = [await fixture.person('Ann'), await fixture.apiUser('Eve')];
  await ann.call('Privacy.Block', { user_id: eve.id });
  const conversation_id = await fixture.group('Book club', ann);
  await ann.opens('Book club');
  await eve.call('Groups.Join', { conversation_id });
  await ann.page.getByText('This group includes people you blocked: Eve').waitFor();
  await fixture.screenshot(ann, 'blocked-member');
  await eve.call('Groups.Leave', { conversation_id });
  await ann.page.getByText('people you blocked').waitFor({ state: 'detached' });
});

browserTest('the switch for read receipts follows another device', async (fixture) => {
  const ann = await fixture.person('Ann');
  await ann.page.evaluate(() => {
    location.hash = '#/settings/privacy';
  });
  for (const on of [false, true]) {
    await ann.call('Receipts.SetSharing', { on });
    await until(on, () => ann.page.getByRole('switch', { name: 'Read receipts' }).isChecked());
  }
});

browserTest('when all messages on the screen are deleted, the older ones take their place', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  await bob.says(talk, 'the oldest');
  const seqs = [];
  for (let i = 0; i < 70; i++) seqs.push(await bob.says(talk, `filler ${i}`));
  await ann.sees('filler 69');
  await ann.writes('the newest'); // The page now holds only the last 60 messages.
  await until('the newest', async () => (await bob.dialog(talk)).state.last.body.content.text.text);
  await ann.call('Messages.Delete', { conversation_id: talk, seqs: [...seqs, seqs.at(-1) + 1] });
  await ann.seesNoMore('the newest');
  await ann.sees('the oldest');
});

browserTest('a chat opens whose unread messages are several pages, and less than two screens', async (fixture) => {
  const [ann, eve] = [await fixture.person('Ann'), await fixture.apiUser('Eve')];
  const conversation_id = await fixture.group('Club', ann, eve);
  await ann.row('Club').waitFor();
  await ann.closesPage();
  const entities = [{ type: 'link', length: 5, value: `https://example.org/${'a'.repeat(23_700)}` }];
  for (let i = 0; i < 10; i++)
    await eve.call('Messages.Send', { conversation_id, content: { text: { text: `hello ${i}`, entities } } });
  await ann.opensApp();
  await ann.row('Club').getByText('hello 9').waitFor();
  await ann.opens('Club');
  await until(10, async () => (await ann.reads(/hello/g)).length);
  await eve.says(conversation_id, 'still there?');
  await ann.sees('still there?');
});
