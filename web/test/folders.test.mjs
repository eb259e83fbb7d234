// Saved messages and chat folders.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

browserTest('a user saves messages and sorts chats into folders', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  const choir = await fixture.group('Choir', ann, bob);
  const { page } = ann;
  const sheet = page.getByRole('dialog');
  const click = (name, within = sheet) => within.getByRole('button', { name, exact: true }).click();
  const tabs = ann.chats.getByRole('group').getByRole('button');
  const filters = 'Unread|People|Groups|Channels';
  const tabNames = async () => (await tabs.allTextContents()).join('|');

  // The forward picker lists saved messages first, even before the chat exists.
  await bob.says(talk, 'gate code');
  await bob.says(talk, 'pancake recipe');
  await ann.chooses('Select', 'gate code');
  await click('Forward', page.getByRole('toolbar'));
  await sheet.getByRole('listitem').first().getByText('Saved Messages').click();
  await click('Forward');
  await page.getByRole('region', { name: 'Saved Messages' }).waitFor();
  await ann.sees('gate code');
  await ann.writes('buy flour');
  await ann.opens('Bob');
  await ann.chooses('Add to Saved Messages', 'pancake recipe');
  await ann.opens('Saved Messages');
  await ann.sees('pancake recipe');
  await until(1, async () => (await ann.call('Search.Messages', { filter: { words: 'flour' } })).found?.length);

  await click('Folders', ann.chats);
  await click('New folder');
  await sheet.getByLabel('Folder name').fill('Music');
  await sheet.getByRole('switch', { name: 'Groups' }).check();
  await click('Choose: Included chats');
  await sheet.getByText('Saved Messages').click();
  await click('Done');
  await fixture.screenshot(ann, 'folder-editor');
  await click('Create');
  await until(`All|Music|${filters}`, tabNames);

  // A folder from another device appears without a reload.
  await ann.call('Folders.Create', { name: 'News', rules: { chat_types: ['CHANNELS'] } });
  await click('Move News up');
  await fixture.screenshot(ann, 'folder-list');
  await click('Close');
  await bob.says(choir, 'rehearsal at six');
  await until(`All|News|Music1 unread|${filters}`, tabNames);
  await tabs.filter({ hasText: 'Music' }).click();
  await ann.row('Saved Messages').waitFor();
  assert.equal(await ann.chats.getByRole('listitem').count(), 2);
  await fixture.screenshot(ann, 'folder-tabs');

  await ann.row('Choir').click({ button: 'right' });
  await page.getByRole('menuitem', { name: 'Add to folder' }).click();
  await sheet.getByRole('switch', { name: 'News' }).click();
  await click('Close');
  await until(`All|News1 unread|Music1 unread|${filters}`, tabNames);

  // Deleting the selected folder shows all chats again.
  await click('Folders', ann.chats);
  await click('Edit Music');
  await click('Delete');
  await click('Delete', page.getByRole('dialog', { name: 'Delete folder?' }));
  await until(`All|News1 unread|${filters}`, tabNames);
  assert.equal(await ann.chats.getByRole('listitem').count(), 3);
});
