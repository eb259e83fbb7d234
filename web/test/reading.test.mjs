// Tests the ways to move around a long chat, the quick actions on a message, and what a switch of screens keeps.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { isInView } from './history.test.mjs';
import { sampleAudio, upload } from './samples.mjs';

const button = (scope, name) => scope.getByRole('button', { name, exact: true });
const saysMany = (person, talk, n) => Promise.all(Array.from({ length: n }, () => person.says(talk, 'ok')));
const shows = (person, text) => until(true, () => isInView(person, text));

/** markedWords returns the text of a CSS highlight. */
const markedWords = ({ page }, name) =>
  page.evaluate(
    (name) => [...(CSS.highlights.get(name) ?? [])].map((r) => r.startContainer.data.slice(r.startOffset, r.endOffset)),
    name,
  );

browserTest('reading: a user jumps to mentions, search results, a date and a link', async (fixture) => {
  const ann = await fixture.person('Ann', { permissions: ['clipboard-read', 'clipboard-write'] });
  const bob = await fixture.apiUser('Bob');
  const { page } = ann;
  const talk = await fixture.group('Harbor', bob, ann);
  const entities = [{ type: 'mention', offset: 0, length: 3, value: ann.id }];
  await bob.says(talk, 'The Lighthouses open at nine');
  await bob.says(talk, 'See https://example.org/tides');
  for (const text of ['Ann, bring oars', 'Ann, and the lighthouse key']) {
    await saysMany(bob, talk, 40);
    await bob.call('Messages.Send', { conversation_id: talk, content: { text: { text, entities } } });
  }
  await saysMany(bob, talk, 30);
  const hidden = await bob.says(talk, 'Hidden');
  await ann.call('Messages.Delete', { conversation_id: talk, seqs: [hidden] });
  await ann.opens('Harbor');
  await button(page, 'Go to next mention (2 unread)').click();
  await shows(ann, 'Ann, bring oars');
  await button(page, 'Go to next mention (1 unread)').click();
  await shows(ann, 'Ann, and the lighthouse key');
  await page.getByRole('button', { name: 'Go to next mention' }).waitFor({ state: 'detached' });

  await until(2, async () => (await ann.call('Search.Messages', { filter: { words: 'lighthouse' } })).found?.length);
  await page.keyboard.press('Control+f');
  await page.getByRole('searchbox', { name: 'Search in this chat' }).fill('lighthouse');
  await page.getByText('1 of 2').waitFor();
  await page.keyboard.press('Enter');
  await shows(ann, 'The Lighthouses open at nine');
  await until(true, async () => (await markedWords(ann, 'current-match')).includes('Lighthouses'));
  await button(page, 'Next result').click();
  await shows(ann, 'Ann, and the lighthouse key');
  await ann.chooses('Copy link', 'Ann, and the lighthouse key');
  await page.getByText('Link copied.').waitFor();
  const link = await page.evaluate(() => navigator.clipboard.readText());

  await button(page, 'Jump to date').click();
  await page.locator('calendar-month button:focus').press('PageUp');
  await page.keyboard.press('Enter');
  await page.getByText(/^No messages on .* Showing the nearest message/).waitFor();
  await shows(ann, 'The Lighthouses open at nine');
  await button(page, 'Close search').click();
  await until([], () => markedWords(ann, 'current-match'));

  await page.goto(link);
  await shows(ann, 'Ann, and the lighthouse key');
  await page.goto(link.replace(/\d+$/, hidden));
  await page.getByText('This message was deleted, or you don’t have access to it.').waitFor();
  await page.goto(link.replace(/\d+$/, 'files'));
  await button(page, 'Links').click();
  await page.getByRole('region', { name: 'Shared media' }).getByRole('link', { name: 'example.org/tides' }).waitFor();
});

browserTest('reading: hovering, a swipe and a double tap reply and react', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann', { hasTouch: true }), await fixture.apiUser('Bob')];
  const { page } = ann;
  const talk = await fixture.direct(ann, bob);
  await bob.says(talk, 'Lunch?');
  await ann.opens('Bob');
  const message = ann.log.getByText('Lunch?');
  await message.hover();
  await button(page, 'Add reaction').click();
  await button(page, 'React with 👍').click();
  await button(ann.log, '👍, 1').waitFor();
  await message.hover();
  await button(page, /^Reply$/).click();
  await button(page, 'Cancel').click();

  const { x, y } = await message.boundingBox();
  const input = await ann.context.newCDPSession(page);
  const touch = (type, ...touchPoints) => input.send('Input.dispatchTouchEvent', { type, touchPoints });
  await touch('touchStart', { x: x + 200, y: y + 5 });
  for (const dx of [170, 140, 100]) await touch('touchMove', { x: x + dx, y: y + 5 });
  await touch('touchEnd');
  await page.getByText('Reply to Bob').waitFor();

  const moved = await message.boundingBox();
  const tap = () => [touch('touchStart', { x: x + 5, y: moved.y + 5 }), touch('touchEnd')];
  await Promise.all([...tap(), ...tap()]);
  await button(ann.log, '❤️, 1').waitFor();
});

browserTest('reading: another screen keeps the open chat, its position, the tab and the audio', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  const { page } = ann;
  await fixture.group('Harbor', ann);
  await saysMany(bob, talk, 30);
  const voice = { media: await upload(bob, sampleAudio(90)), duration_ms: 90_000 };
  const { seq } = await bob.call('Messages.Send', { conversation_id: talk, content: { voice } });
  await saysMany(bob, talk, 30);
  await bob.says(talk, 'The end');
  await ann.sees('The end');
  await button(ann.chats, 'Groups').click();
  await button(ann.log, 'Play').click();
  await page.getByTitle('Jump to date').last().and(page.locator('.floating *')).waitFor();
  const top = async () => Math.round((await ann.log.locator(`[data-seq="${seq}"]`).boundingBox()).y);
  const before = await top();

  await page.getByRole('link', { name: 'Settings' }).click();
  const player = page.getByRole('region', { name: 'Audio player' });
  await player.getByText(/0:(0[2-9]|[1-5])/).waitFor();
  await bob.says(talk, 'More');
  await page.getByRole('link', { name: /^Chats/ }).click();
  await button(ann.log, 'Pause').waitFor();
  await until(before, top);
  assert.equal(await button(ann.chats, 'Groups').getAttribute('aria-pressed'), 'true');

  await ann.opens('Harbor');
  await player.waitFor();
  await bob.call('Messages.Revoke', { conversation_id: talk, seq });
  await player.waitFor({ state: 'detached' });
});

browserTest('reading: the calendar jumps between two days that have messages', async (fixture) => {
  const ann = await fixture.person('Ann');
  const { page } = ann;
  const { conversation_id } = await ann.call('Imports.Group', { source_id: 'diary', name: 'Diary' });
  const messages = [10, 11, 12].flatMap((day) =>
    Array.from({ length: 60 }, (_, n) => ({
      source_id: `${day} ${n}`,
      at: new Date(2025, 2, day, 12, n).getTime(),
      author: { user_id: ann.id },
      content: { text: { text: `Day ${day}, entry ${n}` } },
    })),
  );
  await ann.call('Imports.Messages', { conversation_id, messages });
  await ann.opens('Diary');
  await ann.sees('Day 12, entry 59');
  await page.getByTitle('Jump to date').first().click();
  await button(page.locator('calendar-month'), '11 March').click();
  await shows(ann, 'Day 11, entry 0');
  await button(ann.log, '11 March 2025').first().click();
  await button(page.locator('calendar-month'), '10 March').click();
  await shows(ann, 'Day 10, entry 0');
});

browserTest('reading: another screen keeps a selection, and the position in a tribe', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  const { page } = ann;
  const { conversation_id } = await ann.call('Tribes.Create', { request_id: 'rowers', name: 'Rowers' });
  await saysMany(ann, conversation_id, 15);
  const seq = await bob.says(talk, 'Keep this');
  await ann.chooses('Select', 'Keep this');

  await page.goto(page.url().replace(/#.*/, `#/t/${conversation_id}`));
  const wall = page.locator('.main-pane .scroll');
  await until(true, async () => (await wall.locator('.post-card').count()) >= 10);
  await wall.hover();
  await page.mouse.wheel(0, 500);
  const position = () => wall.evaluate((box) => box.scrollTop);
  await until(500, position);

  const tabs = page.getByRole('navigation', { name: 'Kith' });
  await tabs.getByRole('link', { name: /^Chats/ }).click();
  await page.getByRole('toolbar', { name: '1 selected' }).waitFor();
  await bob.call('Messages.Revoke', { conversation_id: talk, seq });
  await page.getByRole('toolbar', { name: '0 selected' }).waitFor();
  await tabs.getByRole('link', { name: /^Tribes/ }).click();
  await until(500, position);
});

browserTest('a message that was queued offline leaves later messages unread', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
  const club = await fixture.group('Club', bob, ann);
  await fixture.group('Work', bob, ann);
  await ann.opens('Work');
  await ann.opens('Club');
  await ann.goesOffline();
  await ann.writes('On my way');
  await ann.opens('Work');
  const seq = await bob.says(club, 'Change of plan');
  await bob.says(club, 'Come at six');
  ann.link.restore();
  await until(ann.id, async () => (await ann.dialog(club)).state.last.by);
  await ann.row(/Club.*2 unread/).waitFor();
  assert.deepEqual(await bob.call('Receipts.Readers', { conversation_id: club, seq }), {});
});

browserTest('a group message is marked as read when a member reads it, not when one writes', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
  const club = await fixture.group('Club', ann, bob);
  await ann.opens('Club');
  await ann.writes('Anyone?');
  await ann.log.getByText('sent', { exact: true }).waitFor();
  const seq = await bob.says(club, 'Scheduled yesterday', { last_seen_seq: 0 });
  await ann.sees('Scheduled yesterday');
  assert.equal(await ann.log.getByText('read', { exact: true }).count(), 0);
  await bob.call('Receipts.MarkRead', { conversation_id: club, seq });
  await ann.log.getByText('read', { exact: true }).waitFor();
});

browserTest('the badge of a thread goes when its first message is deleted for the user', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
  const club = await fixture.group('Club', bob, ann);
  const seq = await ann.says(club, 'Where shall we eat?');
  const { thread } = await bob.call('Threads.Open', { conversation_id: club, seq });
  await bob.says(thread.thread_id, 'By the pier');
  await until('(1) Kith', () => ann.page.title());
  await ann.call('Messages.Delete', { conversation_id: club, seqs: [seq] });
  await until('Kith', () => ann.page.title());
});

for (const place of ['group', 'direct chat', 'thread']) {
  browserTest(`a send in a ${place} skips no unread messages`, async (fixture) => {
    const ann = await fixture.person('Ann', { viewport: { width: 390, height: 780 } });
    const bob = await fixture.apiUser('Bob');
    const { page } = ann;
    const chat = place === 'direct chat' ? await fixture.direct(ann, bob) : await fixture.group('Club', bob, ann);
    const root = place === 'thread' && { conversation_id: chat, seq: await ann.says(chat, 'Plans') };
    const conversation_id = root ? (await bob.call('Threads.Open', root)).thread.thread_id : chat;
    const mention = { type: 'mention', offset: 0, length: 3, value: ann.id };
    for (let i = 0; i < 28; i++) {
      const text = { text: `Ann, note ${i}\nb\nc\nd`, entities: i === 14 ? [mention] : [] };
      await bob.call('Messages.Send', { conversation_id, content: { text } });
    }
    await ann.opens(place === 'direct chat' ? 'Bob' : 'Club');
    if (root) await page.getByText('28 replies').click();
    const scope = root ? page.getByRole('region', { name: 'Thread', exact: true }) : page;
    const down = scope.locator('.jump-buttons [data-to=down]');
    await down.getByText(/^2[0-7]$/).waitFor();

    await scope.getByRole('textbox').fill('hello');
    await button(scope, 'Send').click();
    const last = async () => (await bob.call('Messages.History', { conversation_id })).events.at(-1);
    await until(ann.id, async () => (await last()).by);
    await bob.says(conversation_id, 'Welcome');
    await down.getByText(/^2\d$/).waitFor();
    if (place === 'group') assert.equal((await ann.dialog(chat)).state.mentions, 1);
    if (!root) assert.ok((await ann.dialog(chat)).state.unread >= 20);

    await down.click();
    await scope.getByRole('log').getByText('hello').waitFor();
    await down.waitFor({ state: 'detached' });
    if (!root) await until(0, async () => (await ann.dialog(chat)).state.unread ?? 0);
  });
}
