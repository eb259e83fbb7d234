// Sanctions and appeals. Set SCREENSHOTS to a folder to capture their screens.

import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { Server } from './server.mjs';
import {
  attach,
  caseView,
  decide,
  goTo,
  grantRoles,
  openCase,
  openQueue,
  queueRows,
  reportMessage,
} from './staff-actions.mjs';

const button = (scope, name) => scope.getByRole('button', { name, exact: true });

/** queued waits until the moderation queue holds exactly one case, of this kind. */
const queued = (moderator, kind) =>
  until([kind], async () => (await moderator.call('Cases.List', { queue: 'MODERATOR' })).cases?.map((c) => c.kind));

async function appeal(fixture, person, card, text, file) {
  await button(card, 'Appeal').click();
  await person.page.getByRole('textbox', { name: 'Why is this decision wrong?' }).fill(text);
  if (file) await attach(person.page, file);
  await fixture.screenshot(person, 'sanctions-appeal');
  await button(person.page, 'Send appeal').click();
}

browserTest('a spammer is reported, limited by keyboard, appeals and wins', async (fixture) => {
  fixture.server = await Server.start(); // Other tests' reports must not be in the queue.
  const [eve, ann, mia, max] = await Promise.all(['Eve', 'Ann', 'Mia', 'Max'].map((name) => fixture.person(name)));
  for (const moderator of [mia, max]) grantRoles(moderator, 'moderator');
  const { conversation_id } = await ann.call('Groups.Create', { request_id: '1', name: 'Hikers', join_rule: 'OPEN' });
  await eve.call('Groups.Join', { conversation_id });
  await eve.opens('Hikers');
  await eve.writes('Cheap boots, today only');
  await ann.opens('Hikers');
  await reportMessage(ann.page, 'Cheap boots, today only', 'Spam');

  await queued(mia, 'REPORT');
  await openQueue(mia.page, 'Moderation');
  await queueRows(mia.page).waitFor();
  await mia.page.keyboard.press('j');
  await caseView(mia.page).getByText('Cheap boots, today only').waitFor();
  await mia.page.keyboard.press('s');
  await mia.page.locator('textarea:focus').waitFor();
  await mia.page.keyboard.type('Advertising is not allowed.');
  await fixture.screenshot(mia, 'sanctions-decision');
  await mia.page.keyboard.press('Control+Enter');
  await ann.seesNoMore('Cheap boots, today only');

  await eve.page.getByRole('status').filter({ hasText: 'Your account is limited.' }).getByRole('link').waitFor();
  await eve.page.getByText('You can’t write here while your account is limited.').waitFor();
  await fixture.screenshot(eve, 'sanctions-refused');
  const zoe = await fixture.apiUser('Zoe');
  const talk = await fixture.direct(eve, zoe);
  await eve.opens('Zoe');
  await eve.writes('I can still reply');
  await until('I can still reply', async () => (await zoe.dialog(talk)).state.last?.body.content.text.text);
  await eve.search.fill('@spambot');
  await eve.page.getByRole('link', { name: 'Account status' }).click();
  const limit = eve.page.getByRole('article', { name: 'Account limited' });
  await limit.getByText('Advertising is not allowed.').waitFor();
  await fixture.screenshot(eve, 'sanctions-status');
  await appeal(fixture, eve, limit, 'Ann asked where to buy boots.');
  await button(limit, 'Appeal in review').waitFor();

  await queued(max, 'APPEAL');
  const view = await openCase(max.page, 'Moderation', 'Appeal');
  for (const text of ['Cheap boots, today only', 'Advertising is not allowed.']) await view.getByText(text).waitFor();
  await fixture.screenshot(max, 'sanctions-review');
  await decide(max.page, 'Lift sanction', 'Sorry, we misread it.');

  await eve.page.getByText('Your account has no restrictions').waitFor();
  await goTo(eve.page, `#/c/${conversation_id}`);
  await eve.writes('Thanks, @spambot');
  await ann.log.getByRole('link', { name: '@spambot' }).waitFor();
  await eve.log.getByRole('link', { name: '@spambot' }).click();
  await button(limit, 'View appeal').click();
  await eve.page.getByRole('dialog').getByText('Cheap boots, today only').waitFor();
  await eve.page.keyboard.press('Escape');

  // A suspended user appeals without a WebSocket, and a moderator lifts the suspension from the earlier case.
  const [{ case_id }] = (await eve.call('Sanctions.List', {})).sanctions;
  const key = fixture.server.runCommand('key', 'create', 'shop', '--scope=moderate');
  await fixture.server.call(key, 'Users.Suspend', { user_id: eve.id, reason: 'Payment fraud' });
  await button(eve.page, 'Check again').waitFor();
  const suspension = ({ page }) => page.getByRole('article', { name: 'Account suspended' });
  const letter = { name: 'bank.txt', mimeType: 'text/plain', buffer: Buffer.from('Card blocked') };
  await appeal(fixture, eve, suspension(eve), 'My card was stolen.', letter);
  await queued(mia, 'APPEAL');
  await (await openCase(mia.page, 'Moderation', 'Appeal')).getByText('bank.txt').waitFor();
  await fixture.screenshot(eve, 'sanctions-suspended');
  await goTo(mia.page, `#/staff/${case_id}`);
  await button(suspension(mia), 'Lift').click();
  await mia.page.getByRole('textbox', { name: 'Why are you lifting it?' }).fill('The bank confirmed it.');
  await button(mia.page.getByRole('dialog'), 'Lift').click();
  await until(undefined, async () => (await eve.call('Devices.Requirements', {})).requirements);
});
