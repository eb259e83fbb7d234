// What moderators see of a report.

import assert from 'node:assert/strict';
import { sampleImage, sampleAudio, upload } from './samples.mjs';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

browserTest(
  'a moderator plays, opens and reads what was reported and then deleted, and hands a case over',
  async (fixture) => {
    const [ann, bob] = await Promise.all([fixture.person('Ann'), fixture.person('Bob')]);
    const { conversation_id } = await ann.call('Tribes.Create', {
      request_id: 'tribe',
      name: `Judges ${ann.id}`,
      visibility: 'PUBLIC',
    });
    await bob.call('Groups.Join', { conversation_id });
    const contents = [
      { voice: { media: await upload(bob, sampleAudio(30)), duration_ms: 30_000 } },
      { file: { media: await upload(bob, { name: 'a.txt', buffer: Buffer.from('threats') }), name: 'a.txt' } },
      { text: { text: 'click here', entities: [{ type: 'link', length: 10, value: 'https://evil.example/hidden' }] } },
      { image: { media: await upload(bob, await sampleImage('cove', 600, 400)) } },
    ];
    for (const content of contents) {
      const { seq } = await bob.call('Messages.Send', { conversation_id, content });
      await ann.call('Reports.Send', { conversation_id, seq, reason: 'SPAM' });
      await bob.call('Messages.Revoke', { conversation_id, seq });
    }
    const { page } = ann;
    await page.evaluate((to) => {
      location.hash = to;
    }, `#/t/${conversation_id}/reports`);
    const cases = page.getByRole('article', { name: 'Report about Bob' });
    await cases.getByText('https://evil.example/hidden').waitFor();
    await until(['REPORTED seen'], async () =>
      (await ann.call('Notices.List', {})).notices.map((n) => `${n.why} ${n.unread ? 'unread' : 'seen'}`),
    );
    const heard = page.waitForResponse((r) => r.url().includes(contents[0].voice.media.ref));
    await cases.getByRole('button', { name: 'Play', exact: true }).click();
    assert.equal((await heard).status(), 200);
    const [saved] = await Promise.all([
      page.waitForEvent('download'),
      cases.getByRole('button', { name: /a\.txt/ }).click(),
    ]);
    assert.equal(saved.suggestedFilename(), 'a.txt');
    await fixture.screenshot(ann, 'reports-evidence');
    await cases.getByRole('button', { name: 'Photo' }).click();
    await page.getByRole('dialog', { name: 'Photo' }).locator('img[src^="blob:"]').first().waitFor();
    await page.getByRole('button', { name: 'Close', exact: true }).click();

    const link = cases.filter({ hasText: 'click here' });
    await link.getByRole('button', { name: 'Escalate' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Escalate' }).click();
    await link.waitFor({ state: 'detached' });
  },
);

browserTest(
  'a moderator gets to the newest report without deciding the older ones, and keeps the focus',
  async (fixture) => {
    const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
    const conversation_id = await fixture.tribe({ name: `Crowded ${ann.id}`, visibility: 'PUBLIC' }, ann, bob);
    for (let i = 1; i <= 22; i++)
      await ann.call('Reports.Send', {
        conversation_id,
        seq: await bob.says(conversation_id, `offer ${i}`),
        reason: 'SPAM',
      });
    await ann.page.evaluate((to) => {
      location.hash = to;
    }, `#/t/${conversation_id}/reports`);
    const more = ann.page.getByRole('button', { name: 'Show 2 more reports' });
    await more.focus();
    await fixture.screenshot(ann, 'reports-more');
    await more.click();
    await ann.page.getByRole('article', { name: 'Report about Bob' }).getByText('offer 22').waitFor();
    const focusIsOn = (text) => ann.page.locator('article:focus').getByText(text, { exact: true }).waitFor();
    await focusIsOn('offer 21');
    await ann.page.locator('article:focus').getByRole('button', { name: 'Keep content' }).press('Enter');
    await focusIsOn('offer 22');
  },
);
