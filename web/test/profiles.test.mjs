// Tests profiles and signed-in devices.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { typeConfirmation, until } from './fixture.mjs';

/** sets fills in a settings field, and moves the focus away to save it. */
async function sets(person, field, text) {
  await person.page.getByRole('textbox', { name: field, exact: true }).fill(text);
  await person.page.keyboard.press('Tab');
}

browserTest('a new name is there for others at once, and a refused one says why', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  await fixture.direct(ann, bob);
  await ann.opens('Bob');
  // Ann is now subscribed to Bob's profile.
  await ann.page.getByRole('region', { name: 'Bob' }).getByText('online').waitFor();
  await bob.page.getByRole('link', { name: /your profile/ }).click();
  await sets(bob, 'Last name', 'Marley');
  await ann.row('Bob Marley').waitFor();
  await sets(bob, 'First name', '');
  await bob.page.getByRole('alert').getByText('enter your first name').waitFor();
  await ann.row('Bob Marley').waitFor();
});

browserTest('a username belongs to who was first', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  const name = `taken_${Date.now()}`;
  for (const p of [ann, bob]) await p.page.getByRole('link', { name: /your profile/ }).click();
  await ann.page.getByRole('textbox', { name: 'Username' }).fill(name);
  await ann.page.getByRole('button', { name: 'Save' }).click();
  await until({ user_id: ann.id }, () => bob.call('Profiles.Find', { username: name }).catch(() => undefined));
  await bob.page.getByRole('textbox', { name: 'Username' }).fill(name.toUpperCase());
  await bob.page.getByText('Username is taken').waitFor();
});

browserTest('who is signed out from another device signs in again, and is where they were', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  await fixture.direct(ann, bob);
  await ann.opens('Bob');
  const { pathname, hash } = new URL(ann.page.url());
  await ann.call('Devices.SignOut', { device_id: 'browser' });
  await ann.page.getByRole('heading', { name: 'This device was signed out' }).waitFor();
  const second = () => Math.floor(Date.now() / 1000);
  const signedOutAt = second();
  await until([], () => ann.page.evaluate(() => indexedDB.databases())); // The device's next user must find no data.
  // Issue times are in whole seconds, so a token from the second of the sign-out is revoked too.
  await until(true, () => second() > signedOutAt);
  await ann.page.getByRole('textbox', { name: 'Sign-in link' }).fill(ann.signInLink());
  await ann.page.keyboard.press('Enter');
  await ann.page.getByRole('region', { name: 'Bob' }).waitFor();
  const now = new URL(ann.page.url());
  assert.deepEqual([now.pathname, now.hash], [pathname, hash]);
});

browserTest('the sign-in link of somebody else asks first', async (fixture) => {
  const { ann, bob } = await fixture.chat();
  const link = `${ann.link.url}/#token=${bob.token}`;
  const answer = (name) =>
    ann.page.getByRole('dialog', { name: 'Sign in with this link?' }).getByRole('button', { name }).click();
  const is = (name) => ann.page.getByRole('link', { name: `${name}, your profile` }).waitFor();
  await ann.page.goto(link);
  await answer('Cancel');
  await ann.page.getByRole('region', { name: 'Bob' }).waitFor();
  ann.page = await ann.context.newPage();
  await ann.page.goto(link);
  await is('Ann');
  await answer('Switch account');
  await is('Bob');
});

browserTest('signing out without a network ends the other tabs, too', async (fixture) => {
  const ann = await fixture.person('Ann', { serviceWorkers: 'block' });
  const away = ann.page;
  await away.goto('about:blank');
  await ann.opensApp();
  const other = ann.page;
  await ann.opensApp();
  await ann.page.getByRole('link', { name: 'Settings' }).click();
  await ann.page.getByRole('button', { name: 'Sign out', exact: true }).click();
  ann.link.cut();
  await Promise.all([
    ann.page.waitForRequest((request) => request.isNavigationRequest()),
    ann.page.locator('dialog').getByRole('button', { name: 'Sign out' }).click(),
  ]);
  await other.getByRole('navigation', { name: 'Kith' }).waitFor({ state: 'detached' });
  // Tabs share a connection pool. End their requests, or the next navigation could get a connection that was reset.
  await ann.closesPage();
  ann.page = other;
  await other.goto('about:blank');
  ann.link.restore();
  for (const page of [other, away]) {
    await page.goto(`${ann.link.url}/?again`);
    await page.locator('main.sign-in').waitFor();
  }
});

browserTest('signing out completes if the user leaves the page before the server answers', async (fixture) => {
  const { page, link } = await fixture.person('Ann', { serviceWorkers: 'block' });
  const hasData = () =>
    page.evaluate(async () => (await indexedDB.databases()).some(({ name }) => name.startsWith('kith/')));
  await until(true, hasData);
  await page.route('**/v1/Devices.SignOut', () => {});
  await page.getByRole('link', { name: 'Settings' }).click();
  await page.getByRole('button', { name: 'Sign out', exact: true }).click();
  const confirm = page.locator('dialog').getByRole('button', { name: 'Sign out' });
  await confirm.waitFor();
  await page.evaluate(() => {
    window.setTimeout = () => 0; // The wait for the server never times out.
  });
  await confirm.click();
  await until(false, hasData);
  await page.goto('about:blank');
  await page.goto(`${link.url}/?again`);
  await page.locator('main.sign-in').waitFor();
});

browserTest('a forged sign-in link signs nobody out', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.apiUser('Bob');
  ann.refusals.push(401);
  const forged = (link) => link.replace(/[\w-]+$/, 'AAAA');
  const stays = async () => {
    await ann.page.reload();
    await bob.says(await fixture.direct(ann, bob), `hello ${ann.context.pages().length}`);
    await ann.page.getByText(`hello ${ann.context.pages().length}`).waitFor();
  };
  ann.page = await ann.context.newPage();
  await ann.page.goto(forged(ann.signInLink()));
  await ann.page.getByRole('alert').getByText('This link isn’t valid').waitFor();
  await stays();
  ann.page = await ann.context.newPage();
  await ann.page.goto(forged(`${ann.link.url}/#token=${bob.token}`));
  await ann.page.getByRole('button', { name: 'Switch account' }).click();
  await ann.page.getByRole('alert').getByText('This link isn’t valid').waitFor();
  await stays();
});

browserTest('a broken address leads to the chats', async (fixture) => {
  const ann = await fixture.person('Ann');
  await ann.page.goto(`${ann.link.url}/#/people/%E0`);
  await ann.page.reload();
  await ann.chats.waitFor();
});

browserTest('the keys do what their list says', async (fixture) => {
  const ann = await fixture.person('Ann');
  const others = [await fixture.apiUser('Bob'), await fixture.apiUser('Cat')];
  for (const p of others) await p.says(await fixture.direct(ann, p), `I am ${p.name}`);
  const { keyboard } = ann.page;
  await ann.row('Cat').waitFor();
  await keyboard.press('Alt+ArrowDown');
  await ann.sees('I am Cat');
  await keyboard.press('Alt+ArrowDown');
  await ann.sees('I am Bob');
  await ann.field.focus();
  await keyboard.press('Alt+ArrowUp');
  await ann.sees('I am Cat');
  await keyboard.press('Control+k');
  await until('search', () => ann.page.evaluate(() => document.activeElement.id));
  await ann.log.focus();
  await keyboard.press('Control+/');
  await ann.page.getByRole('dialog', { name: 'Keyboard' }).waitFor();
  await keyboard.press('Escape');
  await ann.page.getByRole('dialog').waitFor({ state: 'detached' });
  await ann.sees('I am Cat');
  await keyboard.press('Escape');
  await ann.page.getByRole('heading', { name: 'Select a chat' }).waitFor();
});

browserTest('who deletes their account is gone for everybody at once, and from their own screen', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  const direct = await fixture.direct(ann, bob);
  await ann.says(direct, 'a word of mine');
  await bob.opens('Ann');
  await ann.page.getByRole('link', { name: 'Settings' }).click();
  await ann.page.getByRole('link', { name: 'Account', exact: true }).click();
  await ann.page.getByRole('button', { name: 'Export data' }).waitFor();
  await fixture.screenshot(ann, 'settings-account');
  await ann.page.getByRole('button', { name: 'Delete account' }).click();
  const sheet = ann.page.getByRole('dialog', { name: 'Delete account' });
  const sure = sheet.getByRole('button', { name: 'Delete account' });
  await sheet
    .getByRole('list', { name: 'What’s deleted' })
    .getByText('All messages, posts and files you sent')
    .waitFor();
  await fixture.screenshot(ann, 'delete-account');
  await sheet.getByRole('textbox').fill('0');
  assert.equal(await sure.isEnabled(), false, 'a wrong code confirms nothing');
  await typeConfirmation(sheet);
  await sure.click();
  await ann.page.getByRole('heading', { name: 'Your account was deleted' }).waitFor();
  await bob.row('Deleted account').waitFor();
  await bob.page.getByRole('region', { name: 'Deleted account' }).getByText('Deleted message').waitFor();
  assert.equal(
    await bob.page.getByRole('textbox', { name: 'Message', exact: true }).count(),
    0,
    'nobody writes to a deleted account',
  );
});

browserTest('people download a copy of their data', async (fixture) => {
  const ann = await fixture.person('Ann');
  await ann.page.evaluate(() => {
    location.hash = '#/settings/account';
  });
  await ann.page.getByRole('button', { name: 'Export data' }).click();
  const saved = ann.page.waitForEvent('download');
  await ann.page.getByRole('button', { name: 'Download' }).click();
  assert.match((await saved).suggestedFilename(), /^kith-.*\.zip$/);
});

browserTest('who did not ask for a copy of their data stops it, and signs out who did', async (fixture) => {
  const ann = await fixture.person('Ann');
  await ann.call('Accounts.Export', { request_id: 'thief' });
  await ann.page.getByRole('dialog', { name: 'Was this you?' }).waitFor();
  await ann.page.reload(); // A reload does not dismiss the question.
  await ann.page.getByRole('button', { name: 'No, it wasn’t me' }).click();
  await ann.page.getByRole('dialog', { name: 'Export canceled' }).waitFor();
  assert.deepEqual(await ann.call('Accounts.GetExport', {}), {});
  await ann.page.getByRole('button', { name: 'Sign out all other devices' }).click();
  await until('refused', () =>
    ann.call('Accounts.GetExport', {}).then(
      () => 'answered',
      () => 'refused',
    ),
  );
});

browserTest('an address with a page of the settings that does not exist shows the profile', async (fixture) => {
  const ann = await fixture.person('Ann');
  await ann.page.evaluate(() => {
    location.hash = '#/settings/__proto__';
  });
  await ann.page.getByText('First name').waitFor();
});

browserTest('a browser whose token has ended keeps no chats, and gets them back with a new one', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  const keepsIt = async () => (await ann.storedData()).includes('between us');
  await bob.says(talk, 'between us');
  await until(true, keepsIt);
  const first = ann.page;
  await ann.opensApp();
  await ann.opens('Bob');
  for (const tab of [first, ann.page]) {
    await tab.evaluate(
      (token) => sessionStorage.setItem('kith-token', token),
      ann.server.token(ann.id, 'browser', { iat: 1, exp: 2 }),
    );
    await tab.reload();
    await tab.getByRole('heading', { name: 'Sign in again' }).waitFor();
  }
  await until(false, keepsIt);
  await ann.page.getByRole('textbox', { name: 'Sign-in link' }).fill(ann.signInLink());
  await ann.page.keyboard.press('Enter');
  await ann.sees('between us');
  await until(true, keepsIt); // The new tab writes the cache, although the first tab is still open.

  await first.close();
  await ann.closesPage();
  await ann.call('Devices.SignOut', { device_id: 'browser' }); // No page is open to receive the event.
  ann.page = await ann.context.newPage();
  await ann.page.goto(ann.link.url);
  await until(false, keepsIt);
});
