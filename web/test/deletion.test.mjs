// Tests that deleting a message, a post or a group removes what its dialog says, and nothing else.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { sampleImage, upload } from './samples.mjs';

const phone = { viewport: { width: 390, height: 780 } };
const sheet = ({ page }) => page.getByRole('dialog');
const goes = ({ page }, to) => page.evaluate((hash) => void (location.hash = hash), to);

browserTest('a deleted message keeps its thread until a moderator deletes that too', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann', phone), await fixture.apiUser('Bob')];
  const club = await fixture.group('Club', ann, bob);
  const seq = await ann.says(club, 'Where shall we eat?');
  const { thread } = await bob.call('Threads.Open', { conversation_id: club, seq });
  await bob.says(thread.thread_id, 'By the pier');
  await ann.opens('Club');
  await ann.log.getByRole('link', { name: /^1 reply/ }).waitFor();
  await ann.chooses('Delete for everyone', 'Where shall we eat?');
  await sheet(ann).getByText('Replies in its thread will stay.').waitFor();
  await sheet(ann).getByRole('button', { name: 'Delete for everyone' }).click();
  await ann.seesNoMore('Where shall we eat?');

  await ann.page.reload();
  await ann.log.getByRole('link', { name: /^1 reply/ }).click();
  const panel = ann.page.getByRole('region', { name: 'Thread', exact: true });
  await panel.getByText('By the pier').waitFor();
  await panel.getByText('Deleted message').waitFor();
  await fixture.screenshot(ann, 'deletion-thread');

  await goes(ann, `#/c/${club}`);
  await panel.waitFor({ state: 'detached' });
  await fixture.screenshot(ann, 'deletion-root');
  await ann.log.getByText('Deleted message').click({ button: 'right', position: { x: 4, y: 4 } });
  await ann.page.getByRole('menuitem', { name: 'Delete thread' }).click();
  await sheet(ann).getByText('Everyone’s replies in this thread will be deleted.').waitFor();
  await sheet(ann).getByRole('button', { name: 'Delete thread' }).click();
  await ann.log.getByRole('link', { name: /^1 reply/ }).waitFor({ state: 'detached' });
  await until(
    undefined,
    async () => (await bob.call('Messages.History', { conversation_id: thread.thread_id })).events,
  );
});

browserTest('a deleted post keeps its comments until a moderator deletes them too', async (fixture) => {
  const [ann, bob, cat] = [
    await fixture.person('Ann', phone),
    await fixture.apiUser('Bob'),
    await fixture.apiUser('Cat'),
  ];
  const conversation_id = await fixture.tribe({ name: `Walkers of ${ann.id}`, visibility: 'PUBLIC' }, ann, bob, cat);
  const seq = await bob.says(conversation_id, 'Who has a map?');
  const comments = await cat.call('Comments.Open', { conversation_id, seq });
  await cat.says(comments.conversation_id, 'I have two');
  await goes(ann, `#/t/${conversation_id}`);
  await ann.page.getByText('I have two').waitFor();
  await bob.call('Messages.Revoke', { conversation_id, seq });
  const placeholder = ann.page.getByRole('article', { name: 'This post was deleted' });
  await placeholder.getByText('I have two').waitFor();
  assert.equal(await ann.page.getByText('Who has a map?').count(), 0);
  await fixture.screenshot(ann, 'deletion-post');

  await placeholder.getByRole('button', { name: 'Delete its comments and photos' }).click();
  await sheet(ann).getByRole('button', { name: 'Delete', exact: true }).click();
  await placeholder.waitFor({ state: 'detached' });
  assert.equal((await cat.call('Posts.List', { conversation_id })).posts, undefined);
});

browserTest('a deleted sticker pack leaves the stickers that were sent', async (fixture) => {
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.person('Bob', phone)];
  const conversation_id = await fixture.direct(ann, bob);
  const { ref } = await upload(ann, await sampleImage('bay', 128, 128));
  const { pack_id } = await ann.call('Stickers.CreatePack', { request_id: '1', title: 'Bays', stickers: [{ ref }] });
  const { pack } = await bob.call('Stickers.GetPack', { pack_id });
  await bob.call('Messages.Send', { conversation_id, content: { sticker: pack.stickers[0] } });
  await ann.call('Stickers.DeletePack', { pack_id });
  await bob.opens('Ann');
  await until(128, () => bob.log.locator('img').evaluateAll((all) => all.at(-1)?.naturalWidth));
});

browserTest('the owner of a group deletes it beside Leave', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann', phone), await fixture.apiUser('Bob')];
  const club = await fixture.group('Club', ann, bob);
  await goes(ann, `#/c/${club}/details`);
  await ann.page.getByRole('button', { name: 'Delete group' }).click();
  await sheet(ann).getByRole('button', { name: 'Delete group' }).click();
  await until(undefined, () => bob.dialog(club));
});
