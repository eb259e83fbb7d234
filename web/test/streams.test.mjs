// Tests the streamed messages of server keys and bots, and the confirmation of an assistant's tool call.

import assert from 'node:assert/strict';
import { createBot } from './bots-fixture.mjs';
import { browserTest } from './browser-test.mjs';
import { missingProgram } from './engines.mjs';
import { FakeModel } from './fake-model.mjs';
import { until } from './fixture.mjs';
import { withPeople } from './newcomer.mjs';
import { Server } from './server.mjs';
import { goTo } from './staff-actions.mjs';
import { serveTools, streamAs, writerOf } from './streams-fixture.mjs';

const button = ({ page }, name) => page.getByRole('button', { name, exact: true });

browserTest('streams: an agent writes into a group and a thread, and Stop keeps its text', async (fixture) => {
  const [ann, agent] = [await fixture.person('Ann'), await fixture.apiUser('Agent')];
  const group = await fixture.group('Planning', ann, agent);
  const seq = await agent.says(group, 'Shall I?');
  const { thread } = await agent.call('Threads.Open', { conversation_id: group, seq });
  await agent.says(thread.thread_id, 'Here too');
  await ann.opens('Planning');
  for (const [chat, text] of [
    [group, 'Once upon'],
    [thread.thread_id, 'a time'],
  ]) {
    if (chat !== group) await ann.log.getByText('1 reply').click();
    const result = streamAs(agent, chat, `**${text}**`);
    const bubble = ann.page.locator('.bubble', { has: ann.page.locator('.prose b', { hasText: text }) });
    await bubble.getByText('Agent', { exact: true }).waitFor();
    await bubble.getByText('generated').waitFor();
    await fixture.screenshot(ann, `stream-${chat === group ? 'group' : 'thread'}`);
    await button(ann, 'Stop').click();
    assert.deepEqual(await result, { outcome: 'ended' });
    await bubble.getByText('This answer was stopped.').waitFor();
    await bubble.getByText('generated').waitFor(); // Fails if there are two.
    assert.equal(await button(ann, 'Data used').count(), 0);
  }
});

browserTest('streams: a bot’s draft has no AI label, and Stop goes before the draft does', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bot = await createBot(ann.server, ann.id, 'draft_bot', { name: 'Drafter' });
  await ann.says((await ann.call('Directs.Open', { user_id: bot.id })).conversation_id, '/start');
  await ann.opens('Drafter');
  const chat_id = (await bot.next('message')).chat.id;
  await bot.call('sendMessageDraft', { chat_id, draft_id: 1, text: 'Once upon', can_stop: true });
  const draft = ann.log.locator('.streaming-answer', { hasText: 'Once upon' });
  assert.doesNotMatch(await draft.innerText(), /generated/);
  await fixture.screenshot(ann, 'stream-bot');
  await button(ann, 'Stop').click();
  await ann.page.waitForFunction(() => document.querySelector('.streaming-answer:not(:has(.stop))'));
});

browserTest('streams: a tool runs only once it is allowed, and a failure then offers no retry', async (fixture, t) => {
  const model = (fixture.model = await FakeModel.start());
  const { calls, settings } = await serveTools(t);
  fixture.server = await Server.start(`assistants.sage.url=${model.url}`, 'assistants.sage.model=tern', ...settings);
  const ann = await fixture.person('Ann', { viewport: { width: 390, height: 780 } });
  await goTo(ann.page, '#/ask/assistant~sage');
  await ann.page.getByText(/can use tools from: \S/).waitFor();
  await button(ann, 'Agree and continue').click();

  await ann.writes('Cancel Monday');
  (await model.asked()).calls('cancel', { day: 'mon\u202e' });
  await ann.log.getByText(String.raw`{"day":"mon\u202e"}`).waitFor();
  await button(ann, 'Decline').click();
  (await model.asked()).ends('Nothing was canceled.');
  await ann.log.getByText('Nothing was canceled.').waitFor();
  await ann.log.getByText('Declined').waitFor();

  await ann.writes('Cancel Tuesday');
  const booking = { day: 'tue', note: 'x'.repeat(120) };
  (await model.asked()).calls('cancel', booking);
  await ann.log.getByText('your user ID').waitFor();
  const shown = ann.log.getByText(JSON.stringify(booking));
  assert.ok(
    await shown.evaluate((e) => e.scrollWidth <= e.clientWidth && e.getBoundingClientRect().right <= innerWidth),
  );
  await fixture.screenshot(ann, 'tool-waiting');
  model.isDown = true;
  await button(ann, 'Allow').dblclick();
  await ann.log.getByText('the allowed action may have run').waitFor();
  assert.deepEqual([calls, await button(ann, 'Try again').count()], [[booking], 0]);
  await button(ann, 'Data used').last().click();
  await ann.page.getByRole('dialog').getByText('Tool results').waitFor();
  await ann.page.getByRole('dialog').getByText(JSON.stringify(booking)).waitFor();
  await fixture.screenshot(ann, 'tool-receipt');
});

browserTest('streams: in WebKit, the view stays in place when a stream becomes a message', async (fixture, t) => {
  const missing = missingProgram('WebKit');
  if (missing && !process.env.CI) return t.skip(`${missing} is not installed`);
  const [ann, agent] = [await fixture.apiUser('Ann'), await fixture.apiUser('Agent')];
  const chat = await fixture.direct(ann, agent);
  await ann.says(chat, 'Tell me\n'.repeat(50));
  const writer = writerOf(agent, chat);
  await withPeople(t, ann.server, { Ann: ['WebKit'] }, async ([reader]) => {
    /** scroll scrolls down by some px, and after two frames returns the px that remain below the viewport. */
    const scroll = (by = 0) =>
      reader.window.evaluate(async (top) => {
        const box = document.querySelector('[role=log]');
        if (top) box.scrollBy({ top });
        for (let i = 0; i < 2; i++) await new Promise(requestAnimationFrame);
        return box.scrollHeight - box.scrollTop - box.clientHeight;
      }, by);
    const shows = (selector) => until(true, () => reader.window.evaluate((s) => !!document.querySelector(s), selector));
    ann.link = reader.proxy;
    await reader.window.goto(ann.signInLink());
    await reader.opens(/Tell me/);
    for (const up of [0, 150]) {
      const { promise: finished, resolve: finish } = Promise.withResolvers();
      async function* pieces() {
        yield 'A paragraph.\n\n'.repeat(12);
        await finished;
      }
      const result = writer.streamMessage(chat, pieces());
      await shows('.streaming-answer .prose');
      assert.ok((await scroll()) < 2, 'the view does not follow the stream');
      await scroll(-up);
      finish();
      await shows(`[data-seq="${(await result).seq}"] .prose`);
      const below = await scroll();
      assert.ok(Math.abs(below - up) < 40, `${below} px are below the viewport, want about ${up}`);
    }
  });
});
