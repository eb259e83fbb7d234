// Tests that search finds messages, but never deleted ones.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { axe, accessibilityViolations } from './accessibility.test.mjs';
import { browserTest } from './browser-test.mjs';
import { passTime, pauseClock } from './fake-clock.mjs';
import { until } from './fixture.mjs';

browserTest(
  'a word is found and leads to its message: also with a typo, a filter and in Chinese, but not when it is deleted',
  async (fixture) => {
    const ann = await fixture.person('Ann', { viewport: { width: 390, height: 780 }, reducedMotion: 'reduce' });
    const bob = await fixture.apiUser('Bob');
    const talk = await fixture.direct(ann, bob);
    await bob.says(talk, 'The key is under the lighthouse');
    await Promise.all(Array.from({ length: 80 }, (_, i) => bob.says(talk, `m-${i}`)));
    await bob.says(talk, '明天早上在码头见面');
    const [first, second] = [
      await bob.says(talk, 'A lighthouse by mistake'),
      await bob.says(talk, 'Another lighthouse by mistake'),
    ];
    await ann.says(talk, 'Which of the lighthouses?');
    await indexed(ann, 'lighthouse', 4);

    await bob.call('Messages.Revoke', { conversation_id: talk, seq: first });
    await ann.search.focus();
    // A date filter alone starts no search.
    await ann.chats.getByRole('combobox', { name: 'Date' }).selectOption('week');
    await ann.page.getByText('Enter a keyword, or filter by sender').waitFor();
    await ann.chats.getByRole('combobox', { name: 'Date' }).selectOption('');
    await ann.search.fill('lighthouse');
    await until(['Which of the lighthouses?', 'Another lighthouse by mistake', 'The key is under the lighthouse'], () =>
      hits(ann),
    );
    await bob.call('Messages.Revoke', { conversation_id: talk, seq: second });
    await until(['Which of the lighthouses?', 'The key is under the lighthouse'], () => hits(ann));
    await ann.page.evaluate(await readFile(axe, 'utf8'));
    await until([], () => ann.page.evaluate(accessibilityViolations));

    await ann.chats.getByRole('combobox', { name: 'From' }).selectOption({ label: 'Bob' });
    await until(['The key is under the lighthouse'], () => hits(ann));
    await ann.search.press('Enter');
    await ann.page.keyboard.press('Enter');
    await ann.sees('The key is under the lighthouse');
    await ann.page.goBack();
    await ann.row('The key is under').and(ann.page.locator(':focus')).waitFor();

    await ann.search.fill('码头');
    await until(['明天早上在码头见面'], () => hits(ann));
    assert.deepEqual(await ann.chats.getByRole('mark').allInnerTexts(), ['码头']);
    await ann.search.fill('lihgthouse');
    await ann.page.getByText('No exact matches').waitFor();
    assert.deepEqual(await hits(ann), ['The key is under the lighthouse']);
    await ann.goesOffline();
    await ann.page.getByText('search only chat names').waitFor();
  },
);

browserTest(
  'one chat is searched page by page, a tribe for its posts and members, and suggestions can be removed',
  async (fixture) => {
    const { ann, bob, talk } = await fixture.chat();
    const tribe = await fixture.tribe(
      { name: `Canoe Club ${fixture.number}`, visibility: 'PUBLIC' },
      ann,
      bob,
      ...Array.from({ length: 8 }, (_, i) => fixture.unnamedUser(i)),
    );
    const seq = await ann.says(tribe, 'A kayak for sale');
    await bob.says(
      (await bob.call('Comments.Open', { conversation_id: tribe, seq })).conversation_id,
      'With a spraydeck?',
    );
    await indexed(ann, 'spraydeck', 1);
    await ann.says(talk, 'The oldest kayak');
    await Promise.all(Array.from({ length: 44 }, (_, i) => bob.says(talk, `kayak ${i}`)));
    await indexed(ann, 'kayak', 46);

    await ann.page.getByRole('button', { name: 'Search in this chat' }).click();
    await ann.page.getByRole('button', { name: 'Show as list' }).click();
    await ann.search.fill('kayak');
    await until(45, async () => {
      await ann.chats.getByRole('link').last().focus();
      return (await hits(ann)).length;
    });
    assert.equal((await hits(ann)).at(-1), 'The oldest kayak');
    await ann.page.getByRole('button', { name: 'Close search' }).click();

    await ann.search.fill('cano');
    await ann.row('Canoe Club').click();
    await ann.page.getByRole('button', { name: 'Search posts' }).click();
    await ann.search.fill('kayak');
    await until(['A kayak for sale'], () => hits(ann));
    await ann.search.fill('spraydeck');
    await ann.row('With a spraydeck?').waitFor();
    await fixture.screenshot(ann, 'search-comment');
    await ann.row('With a spraydeck?').click();
    await ann.page.getByRole('textbox', { name: /comment/i }).waitFor();
    await ann.page.getByRole('link', { name: 'Members' }).click();
    await ann.page.getByRole('button', { name: /^Ann/ }).waitFor();
    await ann.page.getByRole('searchbox', { name: 'Search members' }).fill('bo');
    await ann.page.getByRole('button', { name: /^Ann/ }).waitFor({ state: 'detached' });
    await ann.page.getByRole('button', { name: /^Bob/ }).waitFor();

    await ann.page.getByRole('link', { name: 'Chats' }).first().click();
    await ann.search.fill('');
    await ann.chats.getByRole('combobox', { name: 'Chat' }).selectOption({ label: 'All chats' });
    await ann.page.getByRole('button', { name: 'Don’t suggest Bob' }).click();
    await until(undefined, async () => (await ann.call('Search.Frequent')).people);
    await ann.page.getByRole('link', { name: 'Settings' }).click();
    await ann.page.getByRole('link', { name: 'Privacy' }).click();
    await ann.page.getByRole('switch', { name: 'Suggest frequent contacts' }).click();
    await until(true, async () => (await ann.call('Search.Frequent')).off);
  },
);

/** indexed waits until a search finds `n` messages. The server updates its index asynchronously. */
const indexed = (person, words, n) =>
  until([n, undefined], async () => {
    const { found, unindexed } = await person.call('Search.Messages', { filter: { words }, limit: 50 });
    return [found?.length, unindexed];
  });

/** hits are the excerpts of the messages that were found, without their authors. */
const hits = async ({ chats }) =>
  (await chats.getByRole('link').getByRole('paragraph').allInnerTexts()).map((text) => text.replace(/^\w+: /, ''));

browserTest(
  'search: a slow one waits for the end of the typing, and one that was too much is asked again',
  async (fixture) => {
    const { ann, bob, talk } = await fixture.chat({ fakeClock: true });
    await bob.says(talk, 'harbour walkabout');
    const searched = new Set();
    const slowSearch = Promise.withResolvers();
    let refusals = 0;
    await ann.context.routeWebSocket(/websocket/, (socket) => {
      const server = socket.connectToServer();
      socket.onMessage((sent) => {
        if (/Search\.Names.*walkabout/.test(sent) && refusals++ < 2)
          return socket.send(
            JSON.stringify({ id: JSON.parse(sent).id, error: { code: 111, message: '{"code":"exhausted"}' } }),
          );
        if (!sent.includes('Search.Messages')) return server.send(sent);
        searched.add(/"words":"(.*?)"/.exec(sent)[1]);
        slowSearch.promise.then(() => server.send(sent));
      });
    });
    await ann.page.reload();
    await ann.search.fill('harbour');
    await until(1, () => searched.size);
    await pauseClock(ann.page); // It jumps ahead, which makes that search slow.
    slowSearch.resolve();
    await ann.page.locator('mark', { hasText: 'harbour' }).waitFor();
    for (const key of ' walkabout') {
      await ann.search.pressSequentially(key);
      await passTime(ann.page, 500);
    }
    await ann.page.clock.resume();
    await ann.page.locator('mark', { hasText: 'walkabout' }).waitFor();
    assert.deepEqual([...searched], ['harbour', 'harbour walkabout']);
  },
);
