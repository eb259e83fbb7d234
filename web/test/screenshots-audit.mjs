// Screenshots of the team, the audit log and "Who accessed my data", at every size and in both themes.

import { Fixture, shared } from './fixture.mjs';
import { goTo, openHelp } from './staff-actions.mjs';

export async function showAudit(folder, views) {
  const capture = async ({ page }, name, text) => {
    await page.getByText(text).first().waitFor();
    for (const [view, { viewport, colorScheme }] of Object.entries(views)) {
      await page.setViewportSize(viewport);
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: `${folder}/audit-${name}-${view}.png`, animations: 'disabled' });
    }
  };
  const fixture = new Fixture();
  const [ann, bob] = [await fixture.person('Ann'), await fixture.person('Bob')];
  await fixture.direct(ann, bob);
  shared.server.runCommand('staff', 'add', ann.id, 'admin', 'auditor', 'support');
  await ann.call('Staff.Set', { user_id: bob.id, roles: ['MODERATOR', 'PRIVACY'] });
  const { case_id } = await bob.call('Cases.Open', {
    request_id: 'help',
    kind: 'SUPPORT',
    text: 'My photos do not load.',
  });
  await ann.call('Cases.Claim', { case_id });
  await ann.call('Cases.Decide', { case_id, decision: { outcome: 'ANSWER', statement: 'Please update the app.' } });

  await goTo(ann.page, '#/staff/audit');
  await capture(ann, 'log', 'Viewed a case');
  await goTo(ann.page, '#/staff/team');
  await capture(ann, 'team', 'Add member');
  await ann.page
    .getByRole('button', { name: /Bob.*Moderator/ })
    .first()
    .click();
  await capture(ann, 'roles', 'Remove from team');
  await openHelp(bob.page);
  await bob.page.getByRole('button', { name: 'Who accessed my data' }).click();
  await capture(bob, 'mine', 'Viewed a case');
  await fixture.end();
}
