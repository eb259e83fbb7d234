// Tests users' pages and their followers.

import assert from 'node:assert/strict';
import { sampleVideo } from './samples.mjs';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

/** goes navigates a user's page to a route. */
const goes = (person, to) =>
  person.page.evaluate((to) => {
    location.hash = to;
  }, to);

const post = (person, text) => person.page.getByRole('article', { name: 'Post by Ann' }).filter({ hasText: text });

async function publishes(person, text, readers, file) {
  if (file) {
    const [chooser] = await Promise.all([
      person.page.waitForEvent('filechooser'),
      person.page.getByRole('button', { name: 'Add photos or videos' }).click(),
    ]);
    await chooser.setFiles(file);
    await person.page.getByRole('img', { name: file.name }).waitFor();
  } else await person.page.getByRole('button', { name: 'Post on your page' }).click();
  await person.page.getByRole('textbox', { name: 'Post text' }).fill(text);
  await person.page.getByRole('combobox', { name: 'Audience' }).selectOption(readers);
  await person.page.getByRole('button', { name: 'Publish' }).click();
  await post(person, text).waitFor();
}

browserTest('who is accepted as a follower reads a page, until they are removed', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  await goes(ann, '#/settings/profile');
  await ann.page.getByRole('button', { name: 'Write a post' }).click();
  await publishes(ann, 'good morning', 'Your followers');
  await publishes(ann, 'hello, world', 'Everyone', await sampleVideo());

  await goes(bob, `#/people/${ann.id}`);
  await bob.page.getByRole('link', { name: 'Public posts' }).click();
  await post(bob, 'hello, world')
    .getByRole('button', { name: /^Video/ })
    .waitFor();
  assert.equal(await post(bob, 'good morning').count(), 0, 'a stranger reads what is for followers');
  await post(bob, 'hello, world').getByRole('link', { name: '0 comments' }).click();
  await bob.page.getByText('Follow this user to comment').waitFor();
  await goes(bob, `#/people/${ann.id}`);
  await bob.page.getByRole('button', { name: 'Follow', exact: true }).click();
  await bob.page.getByText('Follow request sent').waitFor();
  await goes(ann, '#/settings/profile');
  await ann.page.getByRole('button', { name: 'Follow requests' }).click();
  await ann.page.getByRole('dialog').getByRole('button', { name: 'Accept' }).click();
  await bob.page.getByRole('button', { name: 'Following', exact: true }).click();
  await post(bob, 'good morning').getByText('visible to followers').waitFor();
  await bob.row('Ann').getByText('hello, world').waitFor();
  await fixture.screenshot(bob, 'tribes-page');

  await ann.page.keyboard.press('Escape');
  await ann.page.getByRole('button', { name: /^Followers/ }).click();
  await ann.page.getByRole('dialog').getByRole('button', { name: 'Remove Bob' }).click();
  await goes(bob, '#/');
  await bob.row('Ann').waitFor({ state: 'detached' });
  await until(undefined, async () => (await bob.call('Pages.Get', { user_id: ann.id })).conversation_id);
});
