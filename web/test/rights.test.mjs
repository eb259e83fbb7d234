// Rights requests and legal holds. Set SCREENSHOTS to a directory to capture their screens.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { caseView, decide, goTo, grantRoles, openCase, openHelp } from './staff-actions.mjs';

async function download(page, scope) {
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    scope.getByRole('button', { name: 'Download' }).click(),
  ]);
  return readFile(await file.path());
}

browserTest('rights: a request is answered, and held data is disclosed', async (fixture) => {
  const [ann, pia, pat] = [await fixture.person('Ann'), await fixture.person('Pia'), await fixture.apiUser('Pat')];
  for (const reviewer of [pia, pat]) await grantRoles(reviewer, 'privacy');
  await answerAccessRequest(fixture, ann, pia);
  await answerObjection(fixture, ann, pia);
  await correctByLetter(fixture, ann, pia);
  await holdAndDisclose(fixture, ann, pia, pat);
});

async function sendRequest(fixture, user, right, text) {
  const sheet = user.page.getByRole('dialog');
  await user.page.getByRole('button', { name: 'Data request Access' }).click();
  await sheet.getByRole('radio', { name: right }).check();
  await sheet.getByRole('textbox').fill(text);
  await fixture.screenshot(user, 'rights-request');
  await sheet.getByRole('button', { name: 'Send request' }).click();
  await sheet.getByRole('log').getByText(text).waitFor();
  return sheet;
}

async function answerAccessRequest(fixture, ann, pia) {
  await openHelp(ann.page);
  const sheet = await sendRequest(fixture, ann, 'Get a copy of data', 'What do you store about me?');
  const view = await openCase(pia.page, 'Privacy', 'Data request');
  await view.getByText('The user confirmed their identity').waitFor();
  await decide(pia.page, 'Export data', 'Here is your copy.', () => fixture.screenshot(pia, 'rights-decision'));
  await sheet.getByText('Here is your copy.').waitFor();
  assert.ok((await download(ann.page, sheet)).includes('manifest.json'));
  await fixture.screenshot(ann, 'rights-answer');
  await ann.page.keyboard.press('Escape');
}

async function answerObjection(fixture, ann, pia) {
  await goTo(ann.page, '#/settings/privacy');
  await ann.page.getByRole('heading', { name: 'Privacy', level: 1 }).waitFor();
  await sendRequest(fixture, ann, 'Object to processing', 'Stop using my data for recommendations.');
  await ann.page.keyboard.press('Escape');
  await goTo(pia.page, `#/staff/${(await ann.call('Cases.Mine', {})).cases.find((c) => c.state === 'OPEN').id}`);
  await decide(pia.page, 'Restrict', 'We have stopped.');
  const restriction = ann.page.getByRole('region', { name: 'Processing is restricted' });
  await restriction.scrollIntoViewIfNeeded();
  await fixture.screenshot(ann, 'rights-restriction');
  await restriction.getByRole('button', { name: 'End restriction' }).click();
  await restriction.waitFor({ state: 'detached' });
}

async function correctByLetter(fixture, ann, pia) {
  const { page } = pia;
  await goTo(page, '#/staff/letters');
  await page.getByLabel('User ID, @username').fill(ann.id);
  await page.getByLabel('Sender, reference').fill('Her name is Anna');
  await page.getByLabel('How did you verify').fill('Saw her passport');
  await page.getByRole('button', { name: 'Open case' }).click();
  await caseView(page).getByText('Identity check: Saw her passport').waitFor();
  await decide(page, 'Correct data', 'Corrected.', async (form) => {
    await form.getByRole('switch', { name: 'First name' }).check();
    await form.getByRole('textbox', { name: 'First name' }).fill('Anna');
    await fixture.screenshot(pia, 'rights-correction');
  });
  await until('Anna', async () => (await ann.call('People.Get', { user_ids: [ann.id] })).people[0].first_name);
}

async function holdAndDisclose(fixture, ann, pia, pat) {
  const { page } = pia;
  await goTo(page, '#/staff/letters');
  await page.getByRole('radio', { name: 'Legal order' }).check();
  await page.getByLabel('User ID, @username').fill(ann.id);
  await page.getByLabel('Sender, reference').fill('District court, order 17');
  await page.getByLabel('Deadline').fill(new Date(Date.now() + 7 * 86_400_000).toISOString().slice(0, 10));
  await fixture.screenshot(pia, 'rights-new-case');
  await page.getByRole('button', { name: 'Open case' }).click();
  await caseView(page).getByText('District court').waitFor();
  const case_id = Number(page.url().split('/').pop());
  const approve = async (seen_seq) => {
    await pat.call('Cases.Claim', { case_id });
    await pat.call('Cases.Approve', { case_id, seen_seq });
    await page.reload();
  };
  await decide(page, 'Hold data', 'Preserve under order 17.', async (form) => {
    await form.getByLabel('First day').fill('2020-03-01');
    await form.getByLabel('Last day').fill('2020-03-31');
    await fixture.screenshot(pia, 'rights-hold');
  });
  await approve(2);
  const hold = page.getByRole('region', { name: 'Legal hold' });
  await hold.getByText('2020-03-01 – 2020-03-31').waitFor();
  await decide(page, 'Disclose', 'Disclose under order 17.', async (form) => {
    await form.getByText('The user is notified').waitFor();
    await fixture.screenshot(pia, 'rights-disclose');
  });
  await approve(4);
  await goTo(ann.page, '#/');
  await ann.opens('Service Notifications');
  await ann.log.getByText('Your data was disclosed under a legal order').waitFor();
  await fixture.screenshot(ann, 'rights-disclosure-notice');
  await hold
    .getByText(
      createHash('sha256')
        .update(await download(page, hold))
        .digest('hex'),
    )
    .waitFor();
  await fixture.screenshot(pia, 'rights-copies');
}
