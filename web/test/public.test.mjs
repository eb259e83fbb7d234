// Public groups and channels.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { sampleImage, upload } from './samples.mjs';

browserTest('a stranger finds a public group, reads it and joins, but never sees its private past', async (fixture) => {
  const [ann, bob] = await Promise.all([fixture.person('Ann'), fixture.person('Bob')]);
  const group = await fixture.group('Orchid growers', ann);
  await ann.says(group, 'said in private');
  await ann.opens('Orchid growers');
  await ann.page.getByRole('heading', { name: 'Orchid growers' }).click();
  await ann.page.getByRole('button', { name: 'Make public' }).click();
  const username = ann.page.getByRole('textbox', { name: 'Username' });
  await username.fill('no');
  await username.press('Enter');
  await ann.page.getByText('5 to 32 characters').waitFor();
  await fixture.screenshot(ann, 'public-username');
  await username.fill('greenhouse');
  await username.press('Enter');
  await ann.page.getByText('/#/@greenhouse').waitFor();
  await fixture.screenshot(ann, 'public-link');

  for (let i = 1; i <= 70; i++) await ann.says(group, `tip ${i}.`);
  const media = await upload(ann, await sampleImage('dawn', 300, 200));
  await ann.call('Messages.Send', { conversation_id: group, content: { image: { media, caption: 'In bloom' } } });
  await until(1, async () => (await ann.call('Discovery.Find', { words: 'orchid' })).found?.length);

  await bob.page.getByRole('button', { name: 'New chat, group or channel' }).first().click();
  await bob.page.getByRole('searchbox', { name: 'Name, @username or link' }).fill('@greenhouse');
  const result = bob.page.getByRole('link', { name: /Orchid growers/ });
  await result.waitFor();
  await fixture.screenshot(bob, 'public-new-chat');
  await bob.page.getByRole('dialog').getByRole('searchbox').clear();
  await bob.page.getByRole('dialog').getByRole('button', { name: 'Public chats' }).click();
  await bob.page.getByRole('list', { name: 'Public chats' }).getByRole('link').first().waitFor();
  await fixture.screenshot(bob, 'public-chats');
  await bob.page.goBack();
  await bob.search.fill('orchid');
  await bob.chats.getByText('@greenhouse').waitFor();
  await fixture.screenshot(bob, 'public-search');
  await result.click();

  await bob.log.locator('img[src^="blob:"]').first().waitFor();
  await ann.says(group, 'Tell your friends about @greenhouse');
  await bob.log.getByText('Tell your friends').waitFor();
  assert.equal(await bob.log.getByRole('link', { name: '@greenhouse' }).getAttribute('href'), '#/@greenhouse');
  await fixture.screenshot(bob, 'public-chat');
  await bob.log.locator('img[src^="blob:"]').first().click();
  await bob.page.getByRole('dialog').locator('img[src^="blob:"]').first().waitFor();
  await bob.page.keyboard.press('Escape');
  await until(1, async () => {
    await bob.log.evaluate((el) => el.scrollTo(0, 0));
    return bob.log.getByText('tip 1.').count();
  });
  assert.equal(await bob.log.getByText('said in private').count(), 0);
  assert.equal(await bob.field.count(), 0);
  assert.ok(!JSON.stringify(await bob.storedData()).includes('In bloom'));

  await bob.page.getByRole('button', { name: 'Join', exact: true }).click();
  await bob.page.getByText('Anyone can read new messages').waitFor();
  await bob.log.getByText('Tell your friends').waitFor();
  await fixture.screenshot(bob, 'public-joined');

  await bob.call('Groups.Leave', { conversation_id: group });
  await bob.page.goto(bob.page.url().replace(/#.*/, '#/@greenhouse'));
  await bob.page.getByRole('button', { name: 'Join', exact: true }).waitFor();
  await ann.page.getByRole('button', { name: 'Edit: Public link' }).click();
  await ann.page.getByRole('button', { name: 'Make private' }).click();
  await ann.page
    .getByRole('dialog', { name: 'Make this chat private?' })
    .getByRole('button', { name: 'Make private' })
    .click();
  await bob.log.waitFor({ state: 'detached' });
});
