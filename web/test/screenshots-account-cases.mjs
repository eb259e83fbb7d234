// Screenshots of the forms for ages and lost accounts, at every size and in both themes.

import { shared } from './fixture.mjs';
import { Server } from './server.mjs';
import { mailServer } from './signin-services.mjs';
import { approve, decide, openCase } from './staff-actions.mjs';

export async function showAccountCases(folder, views) {
  const capture = async (page, name, text) => {
    await page.getByText(text).first().waitFor();
    for (const [view, { viewport, colorScheme }] of Object.entries(views)) {
      await page.setViewportSize(viewport);
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: `${folder}/account-cases-${name}-${view}.png`, animations: 'disabled' });
    }
  };
  const mail = await mailServer();
  const server = await Server.start(
    ...[
      'accounts=kith',
      `sign_in.mail.server=127.0.0.1:${mail.port}`,
      'sign_in.mail.from=codes@example.org',
      'policy.ask_age=true',
      'policy.min_age=13',
    ].map((s) => `tenants.demo.${s}`),
  );
  const url = `http://127.0.0.1:${server.port}`;
  const call = (id, method, body) => server.call(server.token(id, 'api'), method, body);
  const open = async (id, years, role) => {
    await call(id, 'Ages.Declare', { birth_date: `${new Date().getFullYear() - years}-01-01` });
    if (role) server.runCommand('staff', 'add', id, role);
    const page = await shared.browser.newPage({ locale: 'en' });
    await page.goto(`${url}/#token=${server.token(id, id)}`);
    if (role) await page.getByRole('heading', { name: 'No chats yet' }).waitFor();
    return page;
  };
  try {
    await capture(await open('kim', 5), 'too-young', 'Contact support');

    await call('ann', 'Ages.Declare', { birth_date: '1990-01-01' });
    await call('ann', 'Profiles.ClaimName', { username: 'annika' });
    const installation = { secret: crypto.randomUUID() };
    const { challenge } = await call('ann', 'SignIn.SendCode', { installation, to: 'ann@example.org' });
    const answer = await mail.code('ann@example.org');
    const { tokens } = await call('ann', 'SignIn.Finish', { installation, proof: { challenge, answer } });
    await server.call(tokens.access_token, 'Cases.Open', {
      request_id: '1',
      kind: 'RIGHTS',
      text: 'A thief has @annika.',
    });

    const [pia, pat] = [await open('pia', 40, 'privacy'), await open('pat', 40, 'privacy')];
    await openCase(pia, 'Privacy');
    await pia.getByRole('button', { name: 'Correct age' }).click();
    await capture(pia, 'age', 'Declared age');
    await pia.keyboard.press('Escape');
    await decide(pia, 'Restore access', 'Please sign in again.', async (form) => {
      await form.getByLabel('Lost account').fill('@annika');
      await capture(pia, 'restore', 'Account to restore: ann');
    });
    await openCase(pat, 'Privacy');
    await capture(pat, 'approve', 'Account to restore: ann');
    await approve(pat);
  } finally {
    mail.stop();
    await server.stop();
  }
}
