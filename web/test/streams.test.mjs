// Tests a server key's streamed message, and the confirmation of an assistant's tool call.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { FakeModel } from './fake-model.mjs';
import { Server } from './server.mjs';
import { goTo } from './staff-actions.mjs';
import { serveTools, streamAs } from './streams-fixture.mjs';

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
