// A new user's first minutes in the demo, on a phone.

import { browserTest } from './browser-test.mjs';
import { shared } from './fixture.mjs';
import { Server } from './server.mjs';

const phone = { viewport: { width: 390, height: 780 }, hasTouch: true, isMobile: true };
const press = (page, name) => page.getByRole('button', { name }).last().click();

/** signUp opens `url` in a new browser, creates an account, and returns the page. `check` sees the sign-in screen. */
async function signUp(context, url, name, check) {
  const page = await context.newPage();
  await page.goto(url);
  await check?.(page);
  await page.getByPlaceholder(/^Email/).fill(`${name}@example.org`);
  await page.keyboard.press('Enter');
  await page.getByPlaceholder('6-digit code').waitFor();
  const codes = await (await fetch(new URL('/dev/codes', url))).text();
  await page.getByPlaceholder('6-digit code').fill(/\d{6}/.exec(codes)[0]);
  await page.getByPlaceholder('Your name').fill(name);
  await page.keyboard.press('Enter');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  return page;
}

browserTest('a new user is greeted, finds a person, and invites a friend by link', async (fixture) => {
  fixture.server = await Server.town(1);
  const contexts = [await shared.context(phone), await shared.context(phone)];
  try {
    const dana = await signUp(contexts[0], `http://127.0.0.1:${fixture.server.port}`, 'Dana');
    await dana.getByText('Hi Dana, welcome').waitFor();
    await fixture.screenshot({ page: dana }, 'get-started');

    await press(dana, 'Find a person');
    await dana.getByRole('dialog').getByRole('searchbox').fill('Priya');
    await dana.getByRole('dialog').getByText('Priya Raman').waitFor();
    await dana.getByRole('dialog').getByRole('searchbox').fill('Zzyzx');
    await dana.getByText('enter their exact username, or send them your invite link').waitFor();
    await press(dana, 'Close');

    await press(dana, 'Share your invite link');
    const link = await dana.getByRole('dialog').getByText(/^http/).innerText();
    await fixture.screenshot({ page: dana }, 'personal-link');
    await press(dana, 'Close');

    const eli = await signUp(contexts[1], link, 'Eli', async (page) => {
      await page.getByText('Dana invited you to chat').waitFor();
      await fixture.screenshot({ page }, 'invite-signed-out');
    });
    await eli.getByRole('textbox', { name: 'Message' }).fill('Found you');
    await press(eli, /^Send$/);
    await dana.getByRole('link', { name: /^Eli .*Found you 1 unread/ }).waitFor();

    await dana.goto(new URL('#/settings/invite', link).href);
    await press(dana, 'Share your invite link');
    await press(dana, 'Reset link');
    await dana.getByRole('dialog', { name: 'Reset your invite link?' }).waitFor();
    await press(dana, 'Reset link');
    const next = await dana.getByRole('dialog').getByText(/^http/).innerText();
    await eli.goto(link);
    await eli.getByText('This invite link no longer works').waitFor();
    await eli.goto(next);
    await eli.getByText('Invited you to chat').waitFor();
    await fixture.screenshot({ page: eli }, 'invite-signed-in');
    await press(eli, 'Start chat');
    await eli.getByRole('log').getByText('Found you').waitFor();
  } finally {
    for (const context of contexts) await context.close();
  }
});
