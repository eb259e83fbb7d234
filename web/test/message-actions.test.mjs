// Tests actions on messages, other than sending and reading.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

browserTest('people vote, see how the vote stands, and that it is over', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  await fixture.group('Lunch', ann, bob);
  await ann.opens('Lunch');
  await bob.opens('Lunch');
  await ann.page.getByRole('button', { name: 'Add', exact: true }).click();
  await ann.page.getByRole('menuitem', { name: 'Poll' }).click();
  const form = ann.page.getByRole('dialog', { name: 'New poll' });
  await form.getByRole('textbox', { name: 'Question' }).fill('Where?');
  await form.getByRole('textbox', { name: 'Option 1' }).fill('Noodles');
  await form.getByRole('textbox', { name: 'Option 2' }).fill('Rice');
  await form.getByRole('button', { name: 'Create' }).click();
  await bob.log.getByRole('button', { name: 'Rice' }).click();
  await ann.log.getByRole('button', { name: 'Rice 1' }).waitFor();
  await ann.log.getByText('1 vote').waitFor();
  await ann.chooses('Close poll', 'Where?');
  await bob.log.getByText('Closed').waitFor();
});

browserTest('who is mentioned learns it, and what was to be sent later can be sent now', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  const group = await fixture.group('Lunch', ann, bob);
  await bob.says(group, 'hungry');
  await ann.opens('Lunch');
  await ann.begins('Come, @bo');
  await ann.page.getByRole('option', { name: 'Bob' }).waitFor();
  await ann.field.press('Enter');
  // Otherwise the next Enter would select a suggestion again.
  await ann.page.getByRole('listbox').waitFor({ state: 'detached' });
  await ann.page.getByRole('button', { name: 'Send' }).click({ button: 'right' });
  await ann.page.getByRole('menuitem', { name: 'In an hour' }).click();
  await ann.page.getByRole('button', { name: '1 scheduled' }).click();
  await ann.page.getByRole('button', { name: 'Send now' }).click();
  await bob.row('Lunch').getByTitle('You were mentioned').waitFor();
});

browserTest('a message is scheduled by the server’s clock if the device’s is fast or slow', async (fixture) => {
  const { ann, talk } = await fixture.chat();
  const scheduled = async () => (await ann.call('Timers.Scheduled', { conversation_id: talk })).messages ?? [];
  for (const [i, hours] of [3, -3].entries()) {
    const { now } = await ann.call('Messages.Limits', {});
    await ann.page.clock.setSystemTime(now + hours * 3_600_000);
    await ann.page.reload();
    await ann.writes(`connected ${i}`); // The page learns the server's time before this message is acknowledged.
    await until(`connected ${i}`, async () => (await ann.dialog(talk)).state.last?.body.content.text.text);
    await ann.begins('later');
    await ann.page.getByRole('button', { name: 'Send' }).click({ button: 'right' });
    await ann.page.getByRole('menuitem', { name: 'In an hour' }).click();
    await until(i + 1, async () => (await scheduled()).length);
    for (const { at } of await scheduled())
      assert.ok(Math.abs(at - now - 3_600_000) < 300_000, `due in ${at - now} ms`);
  }
});

browserTest('what could not be sent at its time is kept, and says so', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  const conversation_id = await fixture.group('Lunch', ann, bob);
  const senders = (send) => ann.call('Groups.Change', { conversation_id, permissions: { send } });
  const { id } = await bob.call('Timers.Schedule', {
    conversation_id,
    content: { text: { text: 'happy birthday' } },
    at: Date.now() + 3_600_000,
  });
  await bob.opens('Lunch');
  await senders('ADMIN');
  await bob.call('Timers.ChangeScheduled', { conversation_id, id, now: true });
  await bob.page.getByRole('button', { name: 'Not sent: 1' }).click();
  await bob.page.getByText('kept until you delete it').waitFor();
  await senders('MEMBER');
  await bob.page.getByRole('button', { name: 'Send now' }).click();
  await ann.row('Lunch').getByText('happy birthday').waitFor();
});

browserTest('a limit is said, and holds back no message', async (fixture) => {
  const ann = await fixture.person('Ann');
  for (let i = 0; i < 6; i++) {
    await fixture.group(`Club ${i}`, ann);
    await ann.row(`Club ${i}`).click({ button: 'right' });
    await ann.page.getByRole('menuitem', { name: 'Pin', exact: true }).click();
  }
  await ann.page.getByText(/pin at most 5 chats/i).waitFor();
  await ann.row('Club 5').click({ button: 'right' });
  await ann.page.getByRole('menuitem', { name: 'Pin', exact: true }).waitFor();
  await ann.page.keyboard.press('Escape');
  await ann.opens('Club 5');
  await ann.writes('Still here');
  await until(true, async () => JSON.stringify(await ann.call('Dialogs.List')).includes('Still here'));
});

browserTest('a reaction does not vanish for a moment when the server acknowledges it', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.apiUser('Bob');
  const talk = await fixture.direct(ann, bob);
  await bob.says(talk, 'Tea?');
  await ann.opens('Bob');
  await ann.sees('Tea?');
  await ann.writes('One moment'); // Once this message arrives, the page's earlier requests have completed.
  const arrives = (text) =>
    until(true, async () =>
      JSON.stringify(await bob.call('Messages.History', { conversation_id: talk })).includes(text),
    );
  await arrives('One moment');
  await ann.log.evaluate((log) => {
    new MutationObserver((all) => {
      window.vanished ||= all.some((c) => [...c.removedNodes].some((n) => n.className === 'reactions'));
    }).observe(log, { childList: true, subtree: true });
  });
  await ann.reacts('❤️', 'Tea?');
  await ann.writes('Yes, please'); // The outbox sends this after the reaction is acknowledged.
  await arrives('Yes, please');
  assert.equal(await ann.page.evaluate(() => window.vanished), false);
});

browserTest('a chat that was marked as unread is read when it is opened', async (fixture) => {
  const ann = await fixture.person('Ann');
  await ann.call('Dialogs.MarkUnread', { conversation_id: await fixture.group('Choir', ann), unread: true });
  await ann.row('unread').click();
  await until(undefined, async () => (await ann.call('Dialogs.List')).dialogs[0].settings?.unread_mark);
});

browserTest('after a start without a network, votes and reactions come when it is back', async (fixture) => {
  const { ann, bob } = await fixture.chat();
  const conversation_id = await fixture.group('Lunch', bob, ann);
  const { seq } = await bob.call('Polls.Create', { conversation_id, question: 'Where?', options: ['Noodles', 'Rice'] });
  await bob.call('Polls.Vote', { conversation_id, seq, options: [1] });
  await bob.call('Reactions.React', { conversation_id, seq, emoji: ['👍'] });
  await ann.opens('Lunch');
  await ann.sees('1 vote');
  await ann.goesOffline();
  await ann.page.reload();
  await ann.sees('Where?');
  assert.deepEqual(await ann.reads(/No votes yet/), []);
  ann.link.restore();
  await ann.sees('1 vote');
  await ann.log.getByRole('button', { name: '👍, 1' }).waitFor();
});

browserTest('a sheet with text in it outlasts a click beside it, but not the way back', async (fixture) => {
  const { ann } = await fixture.chat();
  await ann.page.getByRole('button', { name: 'Add', exact: true }).click();
  await ann.page.getByRole('menuitem', { name: 'Poll' }).click();
  const question = ann.page.getByRole('textbox', { name: 'Question' });
  await question.fill('Where?');
  await ann.page.mouse.click(5, 5);
  assert.equal(await question.count(), 1);
  await ann.page.goBack();
  await question.waitFor({ state: 'detached' });
});

browserTest('the focus stays in the chat when its message is deleted', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  await bob.says(talk, 'hello');
  await ann.chooses('Delete for me', 'hello');
  await until(true, () => ann.log.evaluate((log) => log === document.activeElement));
});

browserTest('what is scheduled without a network is listed, and can be taken back', async (fixture) => {
  const { ann } = await fixture.chat();
  await ann.installWorker();
  await ann.page.reload();
  await ann.begins('happy birthday');
  ann.link.cut();
  await ann.page.getByText('You’re offline.').waitFor();
  await ann.page.getByRole('button', { name: 'Send' }).click({ button: 'right' });
  await ann.page.getByRole('menuitem', { name: 'In an hour' }).click();
  await ann.page.getByRole('button', { name: '1 scheduled' }).click();
  const item = ann.page.getByRole('dialog').getByRole('listitem').filter({ hasText: 'happy birthday' });
  await item.waitFor();
  await fixture.screenshot(ann, 'scheduled-offline');
  await item.getByRole('button').click();
  await item.waitFor({ state: 'detached' });
});

browserTest('what is deleted without a network shows that this waits', async (fixture) => {
  const { ann, talk } = await fixture.chat();
  await ann.says(talk, 'oops');
  await ann.call('Timers.Schedule', {
    conversation_id: talk,
    content: { text: { text: 'I resign' } },
    at: Date.now() + 3_600_000,
  });
  await ann.sees('oops');
  await ann.installWorker();
  await ann.page.reload();
  await ann.page.getByRole('button', { name: '1 scheduled' }).waitFor();
  await ann.goesOffline();
  await ann.revokes('oops');
  await ann.log.getByText('Will be deleted when you’re online').waitFor();
  await ann.page.getByRole('button', { name: '1 scheduled' }).click();
  await ann.page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
  await ann.page.getByRole('dialog').getByText('or this will still be sent').waitFor();
  await fixture.screenshot(ann, 'deleted-offline');
  ann.link.restore();
  await until(0, () => ann.page.getByText(/Will be deleted|oops|I resign/).count());
});

browserTest('a text whose time has passed before it could be scheduled becomes a draft', async (fixture) => {
  const { ann, talk } = await fixture.chat();
  await ann.installWorker();
  await ann.page.reload();
  await ann.begins('happy birthday');
  await ann.goesOffline();
  await ann.page.clock.setSystemTime(Date.now() - 7_200_000);
  await ann.page.getByRole('button', { name: 'Send' }).click({ button: 'right' });
  await ann.page.getByRole('menuitem', { name: 'In an hour' }).click();
  await ann.page.evaluate(() => {
    location.hash = '#/';
  });
  await ann.log.waitFor({ state: 'detached' });
  ann.link.restore();
  await until('happy birthday', async () => (await ann.dialog(talk)).settings?.draft?.text);
});

browserTest('a sheet that cannot be loaded says so', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann', { serviceWorkers: 'block' }), await fixture.apiUser('Bob')];
  await fixture.direct(ann, bob);
  await ann.opens('Bob');
  ann.link.cut();
  await ann.page.getByText('You’re offline.').waitFor();
  await ann.page.getByRole('button', { name: 'Add', exact: true }).click();
  await ann.page.getByRole('menuitem', { name: 'Location' }).click();
  await ann.page.getByRole('alert').getByText('Check your connection').waitFor();
});
