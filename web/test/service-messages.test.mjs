// Service messages and incident notices. Set SCREENSHOTS to a folder to capture their screens.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { Server } from './server.mjs';
import { mailServer } from './signin-services.mjs';
import { approve, decide, goTo, openCase, openHelp } from './staff-actions.mjs';

const address = 'ann@example.org';
const notice = {
  'What happened': 'A backup was publicly readable for two hours.',
  'How it affects users': 'Your name and profile may have been copied.',
  'What we have done': 'We closed the access and informed the regulator.',
  'What users can do': 'Ignore messages that ask for your codes.',
};
const press = (scope, name) => scope.getByRole('button', { name, exact: true }).click();

browserTest('service messages: an incident notice arrives in the app and by email', async (fixture, t) => {
  const mail = await mailServer();
  t.after(() => mail.stop());
  const server = await Server.start(
    'tenants.demo.accounts=kith',
    `tenants.demo.sign_in.mail.server=127.0.0.1:${mail.port}`,
    'tenants.demo.sign_in.mail.from=Kith <security@example.org>',
  );
  fixture.server = server;
  const key = server.runCommand('key', 'create', 'test', '--scope=sign_in');
  const [ann, pia, pat] = await Promise.all(['Ann', 'Pia', 'Pat'].map((name) => fixture.person(name)));
  for (const { id } of [pia, pat]) await server.call(key, 'Staff.Grant', { user_id: id, roles: ['PRIVACY', 'ADMIN'] });
  const installation = { secret: 'a secret of this installation' };
  const { challenge } = await server.call('', 'SignIn.SendCode', { installation, to: address });
  await server.call('', 'SignIn.Finish', { installation, proof: { challenge, answer: await mail.code(address) } });

  await goTo(pia.page, '#/staff/incident');
  await pia.page.getByLabel('What do you know so far?').fill('The backup bucket was public.');
  await fixture.screenshot(pia, 'service-new-incident');
  await press(pia.page, 'Open incident');
  await decide(pia.page, 'Notify users', 'The risk is high.', async (form) => {
    for (const [label, text] of Object.entries(notice)) await form.getByLabel(label).fill(text);
    await press(form, 'Count recipients');
    await form.getByText('Recipients: 4 · With email: 1').waitFor();
    await fixture.screenshot(pia, 'service-notify');
  });
  await (await openCase(pat.page, 'Privacy')).getByText(notice['What happened']).waitFor();
  await fixture.screenshot(pat, 'service-approve');
  await approve(pat.page);

  await ann.page.getByRole('link', { name: /Service Notifications verified/ }).click();
  const email = await mail.next(address);
  assert.match(email, /^Subject: Security incident/m);
  await pat.page.goto(`${pat.link.url}/incidents`);
  for (const text of Object.values(notice)) {
    await ann.page.getByRole('log').getByText(text).waitFor();
    await pat.page.getByText(text).waitFor();
    assert.ok(email.includes(text), `the email lacks "${text}":\n${email}`);
  }
  await fixture.screenshot(pat, 'service-public');
  await fixture.screenshot(ann, 'service-chat');

  await ann.page.getByRole('link', { name: 'Choose which messages you get' }).click();
  await ann.page.getByRole('switch', { name: 'Surveys', checked: true }).click();
  await until(true, async () => (await ann.call('ServiceMessages.GetSettings')).surveys_off);
  await fixture.screenshot(ann, 'service-details');
  await goTo(pia.page, '#/staff/messages');
  const form = pia.page.getByRole('form', { name: 'New message' });
  await form.getByLabel('Category').selectOption('Survey');
  await form.getByLabel('Title').fill('How did we do?');
  await form.getByLabel('Message').fill('Tell us at https://example.org/survey');
  await press(form, 'Review');
  await press(pia.page.getByRole('dialog'), 'Send');
  await pia.page.getByRole('listitem').getByText('Recipients: 3 · Not subscribed: 1').waitFor();
  await fixture.screenshot(pia, 'service-messages');

  // Staff can find the sender of a reply by their address.
  await goTo(pia.page, '#/staff');
  await pia.page.getByRole('link', { name: 'Letters and orders' }).click();
  const letter = pia.page.getByRole('form', { name: 'Letters and orders' });
  for (const [i, text] of [address, 'Asks for a copy.', 'Confirmed by email.'].entries())
    await letter.getByRole('textbox').nth(i).fill(text);
  await letter.getByRole('button').last().click();
  await pia.page.getByRole('button', { name: 'Export data' }).waitFor();

  await openHelp(ann.page);
  await ann.page.getByRole('button', { name: 'Security notices' }).click();
  await ann.page.getByRole('dialog').getByText(notice['What happened']).waitFor();
  await fixture.screenshot(ann, 'service-notices');
});
