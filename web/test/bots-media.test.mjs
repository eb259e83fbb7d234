// Tests media from bots: formatted captions, animations, music, voice messages and quizzes.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { createBot } from './bots-fixture.mjs';
import { browserTest } from './browser-test.mjs';
import { shared, until } from './fixture.mjs';
import { sampleImage } from './samples.mjs';

const sample = async (name) =>
  new File([await readFile(new URL(`../../internal/media/testdata/${name}`, import.meta.url))], name);

/** openMediaChat opens a chat in which a new bot has sent one message of each kind, and returns the bot. */
async function openMediaChat(person) {
  const bot = await createBot(shared.server, person.id, 'radio_bot', { name: 'Radio' });
  const { conversation_id } = await person.call('Directs.Open', { user_id: bot.id });
  await person.call('Messages.Send', { conversation_id, content: { text: { text: '/start' } } });
  const common = { chat_id: (await bot.next('message')).chat.id, parse_mode: 'HTML' };
  const upload = (method, params) => bot.upload(method, { ...common, ...params });
  const reply_markup = JSON.stringify({ inline_keyboard: [[{ text: 'Next', callback_data: 'next' }]] });
  const photo = new File([(await sampleImage('dawn', 900, 400)).buffer], 'dawn.jpg');
  await upload('sendPhoto', { photo, caption: '<b>Today</b> on <a href="https://radio.example">the air</a>' });
  await upload('sendVideo', { video: await sample('video.webm') });
  await upload('sendAudio', {
    audio: await sample('voice.mp3'),
    performer: 'The Tides',
    title: 'Dawn',
    duration: 185,
    reply_markup,
  });
  await bot.call('sendPoll', {
    ...common,
    type: 'quiz',
    question: 'Who sings “Dawn”?',
    options: ['The Gulls', 'The Tides'],
    correct_option_ids: [1],
    explanation: 'It opens their first album.',
    reply_markup,
  });
  await upload('sendAnimation', { animation: await sample('video.webm'), reply_markup });
  await upload('sendVoice', { voice: await sample('voice.opus'), caption: 'Our guest: <tg-spoiler>Kit</tg-spoiler>' });
  await person.row('Radio').getByText('Our guest: ░░░').click();
  return bot;
}

browserTest('bot media: captions are formatted, animations play and quizzes report answers', async (fixture) => {
  const ann = await fixture.person('Ann', { viewport: { width: 390, height: 1400 }, reducedMotion: 'no-preference' });
  const bot = await openMediaChat(ann);
  await ann.log.getByRole('link', { name: 'the air' }).waitFor();
  await ann.log.getByRole('button', { name: 'Show spoiler' }).waitFor();
  await ann.log.getByRole('group', { name: 'The Tides – Dawn' }).getByText('3:05').waitFor();
  await until([false, true], () => ann.log.locator('video').evaluateAll((all) => all.map((v) => v.currentTime > 0)));
  await ann.log.getByRole('button', { name: 'The Gulls' }).click();
  assert.deepEqual((await bot.next('poll_answer')).option_ids, [0]);
  await ann.sees('It opens their first album.');
  await fixture.screenshot(ann, 'bots-media');
});
