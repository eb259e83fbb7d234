// Inline bots, and the drafts of bots.

import assert from 'node:assert/strict';
import { createBot } from './bots-fixture.mjs';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { sampleImage, upload } from './samples.mjs';

browserTest('a user allows an inline bot, sends a result, and revokes the consent', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  const username = `wiki${fixture.number}_bot`;
  const bot = await createBot(bob.server, bob.id, username, { name: 'Wiki', inline: true });
  const button = (name) => ann.page.getByRole('button', { name });
  const answer = async (query, offset, results, next_offset) => {
    const got = await bot.next('inline_query');
    assert.deepEqual([got.query, got.offset], [query, offset]);
    await bot.call('answerInlineQuery', { inline_query_id: got.id, results, next_offset });
  };
  const keyboard = [
    { text: 'Like', callback_data: 'like' },
    { text: 'Share photos', switch_inline_query: 'photos' },
  ];
  const article = (title) => ({
    type: 'article',
    id: title,
    title,
    description: 'A mammal of the weasel family that lives in and near water',
    input_message_content: { message_text: `${title}s hold hands.` },
    reply_markup: { inline_keyboard: [keyboard] },
  });

  // Ann sends the bot a photo, and sees its answer as a draft first.
  const { conversation_id } = await ann.call('Directs.Open', { user_id: bot.id });
  const media = await upload(ann, await sampleImage('cove', 400, 300));
  await ann.call('Messages.Send', { conversation_id, content: { image: { media } } });
  const { chat, photo } = await bot.next('message');
  await ann.opens('Wiki');
  await bot.call('sendMessageDraft', { chat_id: chat.id, draft_id: 1, text: '' });
  await ann.log.getByText('Thinking…').waitFor();
  const entities = [{ type: 'code', offset: 7, length: 4 }];
  await bot.call('sendMessageDraft', { chat_id: chat.id, draft_id: 1, text: 'What a nice', entities });
  await ann.log.locator('code', { hasText: 'nice' }).waitFor();
  await fixture.screenshot(ann, 'bot-draft');
  await bot.call('sendMessage', { chat_id: chat.id, text: 'Saved.' });
  await ann.log.getByText('What a nice').waitFor({ state: 'detached' });

  // The query stays on the device until Ann allows the bot. It is not even synced as a draft.
  await ann.opens('Bob');
  await ann.field.fill(`@${username} otter`);
  await ann.opens('Wiki');
  await ann.opens('Bob');
  await ann.page.getByText(`Everything you type after @${username}`).waitFor();
  await fixture.screenshot(ann, 'inline-warning');
  await button('Allow').click();
  await answer('otter', '', [article('River otter')], 'page 2');
  assert.equal((await ann.dialog(talk)).settings?.draft, undefined);
  await button('Show more').click();
  await answer('otter', 'page 2', [article('Sea otter')]);
  await button('Sea otter').waitFor();
  await fixture.screenshot(ann, 'inline-results');
  await ann.field.focus();
  for (const key of ['ArrowDown', 'ArrowDown', 'Enter']) await ann.page.keyboard.press(key);
  await ann.sees('Sea otters hold hands.');
  await ann.sees(`via @${username}`);

  // The buttons work although the bot is not in this chat.
  await button('Like').click();
  const { id, inline_message_id } = await bot.next('callback_query');
  await bot.call('answerCallbackQuery', { callback_query_id: id });
  await bot.call('editMessageText', {
    inline_message_id,
    text: '1 like',
    reply_markup: { inline_keyboard: [keyboard] },
  });
  await ann.sees('1 like');
  await button('Share photos').click();
  await fixture.screenshot(ann, 'inline-switch');
  await ann.page.getByRole('dialog').getByRole('button', { name: 'Bob' }).click();
  await answer('photos', '', [{ type: 'photo', id: '1', photo_file_id: photo.at(-1).file_id }]);
  await button('Result 1').locator('img').waitFor();
  await fixture.screenshot(ann, 'inline-photos');
  await button('Result 1').click();
  await until(2, () => ann.log.getByText(`via @${username}`).count());

  await ann.field.fill('@');
  await ann.page.getByRole('list', { name: 'Frequent bots' }).getByText(username).waitFor();
  await fixture.screenshot(ann, 'inline-frequent');
  await ann.page.getByRole('link', { name: 'Settings' }).click();
  await ann.page.getByRole('link', { name: 'Privacy' }).click();
  await button('Revoke').scrollIntoViewIfNeeded();
  await fixture.screenshot(ann, 'inline-settings');
  await button('Revoke').click();
  await until(undefined, async () => (await ann.call('Inline.List')).allowed);
});
