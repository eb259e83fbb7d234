// Tests catching up on unread chats, and reminders.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { axe, accessibilityViolations } from './accessibility.test.mjs';
import { FakeModel } from './fake-model.mjs';
import { Server } from './server.mjs';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

/** piledUp creates a group in which other users discuss a lantern walk while Ann is away. */
async function piledUp(fixture, ann, [bob, cat, dan]) {
  const group = await fixture.group('Lantern walk', bob, ann, cat, dan);
  const own = await ann.says(group, 'I can help on Friday');
  const plan = await bob.says(
    group,
    'The lantern walk is on! We meet tomorrow at 18:30 by the ferry steps, and end at the lighthouse.',
  );
  await bob.call('Pins.Pin', { conversation_id: group, seq: plan });
  await cat.says(group, 'Then you get the first lantern', { reply: { seq: own } });
  const sharks = await dan.says(group, 'Year 5 has made forty lanterns. Thirty-one of them are sharks.');
  for (const p of [bob, cat]) await p.call('Reactions.React', { conversation_id: group, seq: sharks, emoji: ['😂'] });
  const asked = await dan.call('Messages.Send', {
    conversation_id: group,
    content: {
      text: { text: '@Ann could you cut the sticks?', entities: [{ type: 'mention', length: 4, value: ann.id }] },
    },
  });
  await cat.says(group, 'Does anybody have a ladder for the lighthouse?');
  for (let i = 0; i < 25; i++) await [bob, cat, bob][i % 3].says(group, `ha ${i}`);
  return { group, plan, asked: asked.seq };
}

browserTest(
  'what was missed is quoted with its reasons, leads to its message, and forgets what is deleted',
  async (fixture) => {
    const ann = await fixture.person('Ann', { reducedMotion: 'reduce' });
    const others = [await fixture.apiUser('Bob'), await fixture.apiUser('Cat'), await fixture.apiUser('Dan')];
    await ann.closesPage();
    const { group, asked } = await piledUp(fixture, ann, others);
    // Wait until Ann's user entity has recorded that she joined.
    await until(1, async () => (await ann.call('Catchup.Overview', {})).dialogs?.length);
    await ann.opensApp();
    await ann.row('Lantern walk').getByText('ha 24').waitFor();
    await ann.opens('Lantern walk');
    await ann.log.getByRole('button', { name: 'What did I miss?' }).waitFor();
    await fixture.screenshot(ann, 'divider');
    await ann.log.getByRole('button', { name: 'What did I miss?' }).click();
    const sheet = ann.page.getByRole('dialog', { name: 'What did I miss?' });
    await sheet
      .getByRole('link')
      .first()
      .filter({ hasText: /cut the sticks.*Mentions you/ })
      .waitFor();
    await sheet.getByRole('link', { name: /ladder.*Unanswered question/ }).waitFor();
    await ann.page.evaluate(await readFile(axe, 'utf8'));
    await until([], () => ann.page.evaluate(accessibilityViolations));
    await fixture.screenshot(ann, 'missed');

    await others[2].call('Messages.Revoke', { conversation_id: group, seq: asked });
    await sheet.getByText('cut the sticks').waitFor({ state: 'detached' });
    await sheet.getByRole('link', { name: /forty lanterns.*2 reactions/ }).click();
    await sheet.waitFor({ state: 'detached' });
    await ann.page.waitForURL(new RegExp(`#/c/${group}/\\d+$`));
  },
);

browserTest('the overview says who said what, and one press lets an assistant read only that', async (fixture) => {
  const model = (fixture.model = await FakeModel.start());
  fixture.server = await Server.start(
    `assistants.sage.url=${model.url}`,
    'assistants.sage.model=tern',
    'assistants.sage.name=Sage',
  );
  const ann = await fixture.person('Ann', { reducedMotion: 'reduce' });
  const { group, plan } = await piledUp(fixture, ann, [
    await fixture.apiUser('Bob'),
    await fixture.apiUser('Cat'),
    await fixture.apiUser('Dan'),
  ]);
  await ann.call('Consents.Give', { purpose: 'assistants', version: 1 });
  await ann.call('Reminders.Set', { conversation_id: group, seq: plan, at: Date.now() + 86_400_000 });
  await ann.row('Lantern walk').getByText('ha 24').waitFor();
  await ann.page.getByRole('link', { name: 'Ask', exact: true }).click();
  await ann.page.getByRole('article', { name: 'Lantern walk' }).getByText('Mentions you').waitFor();
  await ann.page.getByRole('region', { name: 'Reminders' }).getByRole('link', { name: 'ferry steps' }).waitFor();
  await ann.page.getByRole('button', { name: 'lighthouse', exact: true }).click();
  const said = ann.page.getByRole('region', { name: 'Who said what about' });
  await said.getByRole('article', { name: 'Cat' }).getByRole('link', { name: 'ladder' }).waitFor();
  await said.getByRole('article', { name: 'Bob' }).waitFor();
  await ann.page.evaluate(await readFile(axe, 'utf8'));
  await until([], () => ann.page.evaluate(accessibilityViolations));

  await said.getByRole('button', { name: 'Summarize with Sage' }).click();
  await ann.sees('Who said what about lighthouse?');
  const answer = await model.asked();
  answer.ends('Bob and Cat did.');
  assert.deepEqual(
    ['ladder', 'ferry steps', 'sharks'].map((words) => answer.shown.includes(words)),
    [true, true, false],
  );
});

browserTest(
  'a reminder takes its time from the text, comes back above every screen, and shows nothing of a deleted message',
  async (fixture) => {
    const { ann, bob, talk } = await fixture.chat();
    const seq = await bob.says(talk, 'Dinner in 3 days at 7pm');
    const reminders = async () => (await ann.call('Reminders.List', {})).reminders ?? [];
    await ann.chooses('Remind me', 'Dinner in 3 days at 7pm');
    const before = ann.page.getByRole('button', { name: /An hour before.*18:00/ });
    await before.waitFor();
    await fixture.screenshot(ann, 'remind');
    await before.click();
    await until([seq], async () => (await reminders()).map((r) => r.seq));

    await ann.call('Reminders.Set', { conversation_id: talk, seq, at: 1 });
    const strip = ann.page.getByRole('complementary', { name: 'Reminder' });
    await strip.getByRole('link', { name: 'Dinner' }).waitFor();
    await ann.page.reload();
    await strip.getByRole('link', { name: 'Dinner' }).waitFor();
    await fixture.screenshot(ann, 'due');
    await bob.call('Messages.Revoke', { conversation_id: talk, seq });
    await strip.getByText('Message unavailable').waitFor();
    await strip.getByRole('button', { name: 'Done' }).click();
    await strip.waitFor({ state: 'detached' });
    await until([], reminders);
  },
);
