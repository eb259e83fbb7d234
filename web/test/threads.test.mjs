// Tests threads in groups, and comments in channels.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { createsGroup, fillsGroupForm, twoUsers } from './encryption-actions.mjs';
import { until } from './fixture.mjs';
import { upload } from './samples.mjs';

/** threadOf returns the parts of the open thread's panel. */
function threadOf({ page }, name = 'Thread') {
  const panel = page.getByRole('region', { name, exact: true });
  const field = panel.getByRole('textbox', { name: 'Reply in thread' });
  return {
    panel,
    field,
    sees: (text) => panel.getByRole('log').getByText(text, { exact: true }).waitFor(),
    async writes(text) {
      await field.fill(text);
      await field.press('Enter');
    },
  };
}

/** storedRow returns a row of a user's database. */
const storedRow = ({ page, id }, key) =>
  page.evaluate(
    ([name, key]) =>
      new Promise((resolve) => {
        indexedDB.open(name).onsuccess = ({ target: { result: db } }) => {
          db.transaction('rows').objectStore('rows').get(key).onsuccess = ({ target }) => {
            db.close();
            resolve(target.result);
          };
        };
      }),
    [`kith/demo/${id}`, key],
  );

const threadId = async (user, conversation_id, seq) =>
  (await user.call('Threads.Open', { conversation_id, seq })).thread.thread_id;

browserTest('a thread has its own replies and unread count, and keeps a draft when it is deleted', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
  const club = await fixture.group('Club', bob, ann);
  const root = await bob.says(club, 'Where shall we eat?');
  const thread = threadOf(ann);
  await ann.opens('Club');
  await ann.field.fill('Good morning');
  await ann.chooses('Reply in thread', 'Where shall we eat?');
  await thread.writes('By the pier');
  await ann.log.getByRole('link', { name: '1 reply' }).waitFor();
  assert.equal(await ann.log.getByText('By the pier').count(), 0);
  assert.equal(await ann.field.inputValue(), 'Good morning');

  const id = await threadId(bob, club, root);
  await bob.says(id, 'Too windy');
  await thread.sees('Too windy');
  await until(undefined, async () => (await ann.call('Threads.List', { conversation_id: club })).threads[0].unread);
  await thread.field.fill('Then the noodle');
  await thread.field.press('Escape');
  await bob.says(id, 'Indoors, please');
  await ann.log.getByRole('link', { name: /3 replies.*1 unread/ }).waitFor();
  await ann.row('Club').getByRole('img', { name: 'New replies in 1 thread' }).waitFor();

  await until('(1) Kith', () => ann.page.title());

  await ann.page.reload();
  await ann.page.getByRole('link', { name: /^New replies in 1 thread/ }).click();
  await thread.sees('Indoors, please');
  await ann.row('Club').getByRole('img', { name: 'New replies' }).waitFor({ state: 'detached' });
  await thread.field.press('Escape');
  await bob.says(id, 'Or outdoors');
  await until('(1) Kith', () => ann.page.title());
  await ann.row('Club').click({ button: 'right' });
  await ann.page.getByRole('menuitem', { name: 'Mark as read' }).click();
  await until('Kith', () => ann.page.title());
  await ann.log.getByRole('link', { name: /^4 replies/ }).waitFor();
  await ann.page.keyboard.press('Control+f');
  await ann.page.getByRole('search').getByRole('searchbox', { name: 'Search in this chat' }).fill('windy');
  await thread.sees('Too windy');
  await thread.field.press('End');
  await thread.field.pressSequentially(' bar');
  await bob.call('Messages.Revoke', { conversation_id: club, seq: root, with_replies: true });
  await thread.panel.getByText('This thread is not available').waitFor();
  await thread.panel.getByRole('link', { name: 'Close' }).click();
  await ann.page.getByRole('link', { name: 'You have a draft in a thread' }).click();
  assert.equal(
    await thread.panel.getByRole('textbox', { name: 'Your unsent text' }).inputValue(),
    'Then the noodle bar',
  );
});

browserTest('a thread has typing, polls, slow mode and shared media, and opens offline', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
  const club = await fixture.group('Club', bob, ann);
  const id = await threadId(bob, club, await bob.says(club, 'Where shall we eat?'));
  const mistake = await bob.says(id, 'Wrong chat');
  const thread = threadOf(ann);
  await ann.opens('Club');
  await ann.log.getByRole('link', { name: '1 reply' }).click();
  await thread.sees('Wrong chat');
  await bob.call('Typing.Type', { conversation_id: id });
  await thread.panel.getByText('Bob is typing').waitFor();
  assert.equal(await ann.page.getByText('Bob is typing').count(), 1);

  const poll = { conversation_id: id, request_id: 'poll', question: 'When?', options: ['At noon', 'At one'] };
  const { seq } = await bob.call('Polls.Create', poll);
  await thread.panel.getByText('At noon').click();
  await bob.call('Polls.Vote', { conversation_id: id, request_id: 'vote', seq, options: [2] });
  await thread.panel.getByText('2 votes').waitFor();

  const media = await upload(bob, { name: 'menu.txt', buffer: Buffer.from('Noodles') });
  await bob.call('Messages.Send', { conversation_id: id, content: { file: { media, name: 'menu.txt' } } });
  await thread.panel.getByRole('link', { name: 'Shared media' }).click();
  await ann.page.getByRole('button', { name: 'Files', exact: true }).click();
  await ann.page.getByRole('region', { name: 'Shared media' }).getByText('menu.txt').waitFor();
  await ann.page.goBack();

  await bob.call('Groups.Change', { conversation_id: club, slow_mode_seconds: 3600 });
  await until(3600, async () => (await storedRow(ann, 'cache:dialogs'))?.[1][0]?.info.slow_mode_seconds);
  await thread.writes('By the pier');
  await thread.sees('By the pier');
  await until(2, () => ann.page.getByRole('timer').count()); // The chat's composer waits too.
  await bob.call('Groups.Change', { conversation_id: club, slow_mode_seconds: 0 });
  await until(0, () => ann.page.getByRole('timer').count());

  // A reply that is deleted while its thread is closed leaves the device.
  await thread.panel.getByRole('link', { name: 'Close' }).click();
  const storedLog = async () => JSON.stringify((await storedRow(ann, `cache:log:${id}`)) ?? '');
  await until(true, async () => /Wrong chat.*By the pier/.test(await storedLog()));
  await bob.call('Messages.Revoke', { conversation_id: id, seq: mistake });
  await until(false, async () => (await storedLog()).includes('Wrong chat'));

  await ann.goesOffline();
  await ann.page.reload();
  await ann.log.getByRole('link', { name: '3 replies' }).click();
  await thread.sees('By the pier');
  await thread.writes('Or indoors');
  ann.link.restore();
  await until('Or indoors', async () => {
    const { events } = await bob.call('Messages.History', { conversation_id: id });
    return events.at(-1).body.content?.text.text;
  });
});

browserTest('an admin turns on comments, and a subscriber comments on a post', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
  const { conversation_id } = await bob.call('Channels.Create', { request_id: 'news', name: 'News', public: true });
  await ann.call('Groups.Join', { conversation_id });
  const post = await bob.says(conversation_id, 'The ferry is late');
  await ann.opens('News');
  await bob.call('Channels.Change', { conversation_id, comments: true });
  await ann.log.getByRole('link', { name: 'Leave a comment' }).click();
  const comments = threadOf(ann, 'Comments');
  await bob.call('Profiles.ClaimName', { request_id: 'name', username: `bob_${conversation_id}` });
  await comments.writes(`By how much, @bob_${conversation_id}?`);
  await until('MENTIONED', async () => (await bob.call('Notices.List')).notices?.[0].why);
  await bob.says(await threadId(bob, conversation_id, post), 'Ten minutes');
  await comments.sees('Ten minutes');
  await ann.log.getByRole('link', { name: '2 comments' }).waitFor();
  await bob.call('Channels.Change', { conversation_id, comments: false });
  await comments.panel.getByText('Comments are turned off.').waitFor();
});

browserTest('an encrypted group shows a chain of replies as a thread', async (fixture) => {
  const [ann, bob] = await twoUsers(fixture);
  await fillsGroupForm(ann, 'Flat');
  await createsGroup(ann, bob);
  await bob.opens('Flat');
  await ann.writes('Who has the key?');
  await bob.chooses('Reply in thread', 'Who has the key?');
  await threadOf(bob).writes('I do');
  await ann.answers('I do', 'Bring it along');
  await ann.writes('Another subject');
  await threadOf(bob).sees('Bring it along');
  await bob.sees('Another subject');
  await bob.log.getByRole('link', { name: '2 replies' }).waitFor();

  // A reply to another message is written in the chat, and stays out of the thread.
  await bob.answers('Another subject', 'Go on');
  await ann.log.getByRole('link', { name: '1 reply' }).waitFor();
  assert.equal(
    await threadOf(bob)
      .panel.getByText(/Another subject|Go on/)
      .count(),
    0,
  );
  await threadOf(bob).panel.getByRole('button', { name: 'Reply in thread' }).click();
  await threadOf(bob).writes('Will do');
  await threadOf(bob).writes('At six');
  await ann.log.getByRole('link', { name: '4 replies' }).waitFor();
});
