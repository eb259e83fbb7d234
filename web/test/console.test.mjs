// Tests the operator console. Each test starts its own server, with a webhook.

import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { axe, accessibilityViolations } from './accessibility.test.mjs';
import { listenOnFreePort } from './signin-services.mjs';
import { Newcomer } from './newcomer.mjs';
import { sampleImage } from './samples.mjs';
import { Server } from './server.mjs';
import { browserTest } from './browser-test.mjs';
import { shared, until } from './fixture.mjs';

function inConsole(testName, body, settings = []) {
  browserTest(testName, async () => {
    const [endpoint, port] = await listenOnFreePort();
    const hook = { url: `http://127.0.0.1:${port}`, status: 200, taken: [] };
    endpoint.on('request', async (request, reply) => {
      const event = await json(request).catch(() => {}); // The browser also requests this URL, without JSON.
      if (hook.status === 200 && event?.data.event.type === 'MessageSent')
        hook.taken.push(request.headers['webhook-id']);
      reply.writeHead(hook.status, { 'Content-Type': 'text/html' }).end('<p>Another site');
    });
    const server = await Server.start(
      'tenants.demo.policy.end_to_end_encryption=true',
      ...settings,
      ...[
        `url=${hook.url}`,
        `secret=whsec_${'abcd'.repeat(8)}`,
        'insecure_http=true',
        'insecure_private_addresses=true',
      ].map((s) => `tenants.demo.webhook.${s}`),
    );
    const [contexts, errors, link, ann] = [[], [], server.runCommand('console'), server.token('ann', 'phone')];
    const open = async (url) => {
      const context = await shared.context({ viewport: { width: 1360, height: 900 }, reducedMotion: 'reduce' });
      contexts.push(context);
      context.on('weberror', (e) => errors.push(String(e.error().stack)));
      context.on('console', (m) => {
        if (m.type() === 'error' && !m.text().includes('Failed to load')) errors.push(m.text());
      });
      const page = await context.newPage();
      await page.goto(url);
      return Object.assign(page, {
        sees: (text) => page.getByText(text).first().waitFor(),
        presses: (name, within = page) => within.getByRole('button', { name }).first().click(),
        follows: (name) => page.getByRole('link', { name }).first().click(),
      });
    };
    try {
      await server.call(ann, 'Profiles.Change', { first_name: '<b>Ann</b>' });
      await server.call(ann, 'Profiles.ClaimName', { username: 'annie' });
      const { conversation_id } = await server.call(ann, 'Groups.Create', { request_id: '1', name: 'Harbour' });
      const says = (text) => server.call(ann, 'Messages.Send', { conversation_id, content: { text: { text } } });
      await body({ server, hook, link, open, says, talk: conversation_id, page: await open(link) });
      assert.deepEqual(errors, []);
    } finally {
      await Promise.all(contexts.map((c) => c.close()));
      endpoint.close().closeAllConnections();
      await server.stop();
    }
  });
}

inConsole(
  'in the console an operator mends a webhook, ends a session and makes a backup',
  async ({ page, server, hook, says }) => {
    await Promise.all([page.waitForResponse('**/admin/live'), page.follows('Live events')]);
    hook.status = 502;
    await says('Good morning');
    await page.sees('MessageSent');
    await page.follows('Overview');
    await page.follows('The webhook for demo is failing');
    await page.sees('502 not delivered');
    const hurry = await page.getByRole('button', { name: 'Retry all' }).elementHandle();
    hook.status = 200;
    await hurry.evaluate((button) => button.click()); // The button is gone if the server's automatic retry came first.
    await page.sees('0 conversations');
    await page.presses('Resend', page.getByRole('row').filter({ hasText: /message.*200 delivered/ }));
    await until(2, () => hook.taken.length);
    assert.equal(hook.taken[0], hook.taken[1]);

    await page.follows('Users');
    await page.getByText(/ has \d+ users?\./).waitFor();
    await page.getByRole('textbox').fill('@annie');
    await page.presses('Find');
    await page.follows('ann');
    await page.presses('Sign out phone');
    await page.presses('Sign out', page.getByRole('dialog'));
    await page.sees('No signed-in devices');
    await assert.rejects(says('Still here?'), /unauthorized/);
    await page.presses('Suspend');
    await page.getByRole('textbox').fill('Spam');
    await page.keyboard.press('Enter');
    await page.presses('Reinstate');
    await page.sees('Reinstated.');
    await page.follows('Audit log');
    await page.getByRole('row', { name: 'user.sign_out ann' }).waitFor();

    await page.follows('Backups');
    await page.getByRole('textbox').fill('monday');
    await page.presses('Back up now');
    await page.getByRole('rowheader', { name: 'monday' }).waitFor();
    await page.follows('Overview');
    await until(true, async () =>
      /Start.*Backup.*monday/s.test(await page.getByRole('img', { name: 'messages per second' }).textContent()),
    );

    const key = server.runCommand('key', 'create', 'shop', '--scope=users', '--from=192.0.2.0/24');
    await assert.rejects(server.call(key, 'Users.Create', { user_id: 'eve' }), /server_key_address_denied/);
    await page.reload();
    await page.follows('A server key was used from a new network');
    await page.sees('key_new_network');
  },
  ['tenants.demo.policy.intrusion_detection=true'],
);

inConsole(
  'the console invites a user, makes them staff and resets their access',
  async ({ page, open }) => {
    const look = async (at, name) => {
      if (process.env.SCREENSHOTS) await at.screenshot({ path: `${process.env.SCREENSHOTS}/people-${name}.png` });
    };
    const phone = { width: 390, height: 1100 };
    await page.setViewportSize(phone);
    await page.follows('Users');
    for (let i = 0; i < 2; i++) {
      await page.presses('Invite');
      await look(page, 'invite');
      await page.presses('Create link');
      assert.match(await page.getByLabel('Invitation link').inputValue(), /#\/invite\/once-/);
      await page.presses('Done');
    }
    const revokeButtons = () => page.getByRole('button', { name: 'Revoke' }).count();
    await until(3, revokeButtons); // The third is the link for the first admin.
    await page.presses('Revoke');
    await until(2, revokeButtons);

    await page.getByRole('textbox').fill('nobody');
    await page.presses('Find');
    await page.sees('No matching users');
    await page.getByRole('textbox').fill('Ann');
    await page.presses('Find');
    await page.sees('<b>Ann</b>');
    await look(page, 'list');
    await page.follows('ann');
    await page.presses('Staff roles');
    await page.getByLabel('Moderator').check();
    await page.presses('Save');
    await page.getByRole('definition').getByText('moderator').waitFor();
    await look(page, 'user');

    await page.presses('Reset access');
    await page.sees('Secret chats are lost');
    await look(page, 'reset');
    await page.presses('Reset access', page.getByRole('dialog'));
    const link = await page.getByLabel('Reset link').inputValue();
    await page.presses('Done');
    await page.sees('No signed-in devices');

    const choose = async (password) => {
      const browser = await open(link);
      await browser.setViewportSize(phone);
      await browser.getByPlaceholder('New password').fill(password);
      await look(browser, 'link');
      await browser.presses('Sign in');
      return browser;
    };
    const ann = await choose('a brand new one');
    await ann.sees('Sign-in methods');
    await ann.goto(link.replace(/#.*/, '#/settings/devices'));
    await ann.sees(/Signed in: Today, .* · Password/);
    await look(ann, 'devices');
    await (await choose('yet another one')).sees('This link has expired or was already used');
  },
  ['tenants.demo.accounts=kith'],
);

/** signUpAndSendPhoto creates an account with the sign-up form, and sends a photo to a new group. */
async function signUpAndSendPhoto(server) {
  const photo = join(server.dir, 'photo.jpg');
  await writeFile(photo, (await sampleImage('dusk', 800, 500)).buffer);
  const eve = await Newcomer.open('Eve', 'Chromium', server);
  try {
    await eve.visits();
    await eve.signsUp('eve_fox');
    await eve.presses(/^New chat/);
    await eve.presses(/^New group/);
    await eve.presses(/^Continue$/);
    await eve.types(/^Name$/, 'Photos');
    await eve.presses(/^Create$/);
    await eve.sendsPhoto(photo);
    await eve.sees(/^sent$/, '[role=log] .sr');
  } finally {
    await eve.close();
  }
}

inConsole(
  'the console removes the files of the largest account',
  async ({ page, server }) => {
    await server.call(server.token('ann', 'phone'), 'EncryptedFiles.Begin', { bytes: 1 << 10 });
    await signUpAndSendPhoto(server);
    const { user_id } = await server.call(server.token('ann', 'phone'), 'Profiles.Find', { username: 'eve_fox' });
    await page.follows('Files');
    const eve = page.getByRole('row', { name: user_id });
    await eve.getByText(/ KiB$/).waitFor();
    await page.presses('Remove', eve);
    await page.presses('Remove', page.getByRole('dialog'));
    await eve.waitFor({ state: 'detached' });
    await page.presses('Remove oldest');
    await page.getByRole('textbox').fill('1');
    await page.keyboard.press('Enter');
    await page.sees('No encrypted files');
  },
  ['tenants.demo.accounts=kith'],
);

inConsole('each page of the console has no barriers, and its curl works', async ({ page, says, talk }) => {
  await says('Good morning');
  await page.evaluate(await readFile(axe, 'utf8'));
  await page.evaluate(() => {
    navigator.clipboard.writeText = async (text) => {
      window.copied = text;
    };
  }); // Fake the clipboard, because all tests share the real one.
  const pages = {
    '': 'Messages.Send',
    users: '<b>Ann</b>',
    'users/ann': 'Last connected',
    conversations: 'Harbour',
    [`conversations/${talk}`]: 'owner',
    live: 'Pause',
    deadletters: 'No dead letters',
    webhooks: 'Recent attempts',
    diagnostics: 'Nothing was reported',
    mailbox: 'No codes requested',
    tenants: 'Configuration file',
    storage: 'While the account exists',
    backups: 'No backups yet',
    cluster: 'This is a single server',
    log: 'Warnings and errors',
    audit: 'user.list',
    configuration: '(not shown)',
    encryption: '1 available, 1 required',
    calls: 'Relay traffic',
    files: 'Free for files',
  };
  for (const [i, [path, text]] of Object.entries(pages).entries()) {
    await page.emulateMedia({ colorScheme: i % 2 ? 'dark' : 'light' });
    await page.setViewportSize({ width: i % 3 ? 1360 : 390, height: 900 });
    await page.evaluate((to) => {
      location.hash = `#/${to}`;
    }, path);
    await page.sees(text);
    if (path === 'storage') await page.sees('Top writers today');
    if (path === 'storage' || path === 'configuration') await page.getByRole('searchbox').fill('device'); // All rows are alike, and axe is slow.
    await until([], () => page.evaluate(accessibilityViolations));
    await page.setViewportSize({ width: 390, height: 900 });
    const cutOff = (tables) => tables.filter((box) => box.scrollWidth > box.clientWidth).map((box) => box.ariaLabel);
    assert.deepEqual(await page.locator('.table-scroll').evaluateAll(cutOff), [], 'tables must fit a phone');
    await page.presses('Copy as curl');
    JSON.parse(execSync(`${await page.evaluate(() => window.copied)} --silent --fail`));
  }
  const built = new URL('../console/dist/assets/', import.meta.url);
  const eager = (await readdir(built)).filter((name) => !name.startsWith('audience-file')); // It loads with an upload.
  const sizes = await Promise.all(eager.map(async (name) => gzipSync(await readFile(new URL(name, built))).length));
  assert.ok(sizes.reduce((a, b) => a + b) < 70_000, `the console has ${sizes} bytes`);
});

inConsole(
  'the console is closed to other sites, and to a link that was used',
  async ({ page, link, open, hook, server }) => {
    await page.sees('Send latency');
    await page.goto(hook.url); // Only the port differs, so the browser sends the cookie.
    await page.evaluate(
      (url) => fetch(url, { method: 'POST', mode: 'no-cors', credentials: 'include', body: '{"dir":"forged"}' }),
      `http://${server.internal}/admin/backup`,
    );
    await page.goto(link); // The same browser may open the sign-in link again.
    await page.follows('Backups');
    await page.sees('No backups yet');
    assert.equal(await page.evaluate(() => document.cookie), '');
    await (await open(link)).sees('This link was already used');
    await page.sees('You are not signed in');
    await page.goto(server.runCommand('console'));
    await page.presses('Sign out of the console');
    await page.sees(/You are (not signed in|signed out)/);
  },
);

inConsole('the console creates, changes, suspends and deletes a tenant', async ({ page, server }) => {
  const dialog = page.getByRole('dialog');
  const createUser = (key) => server.call(key, 'Users.Create', { user_id: 'dan' });
  const takeSecret = async () => {
    const secret = await dialog.getByLabel('Client secret').inputValue();
    await page.presses('Done');
    return secret;
  };
  await page.follows('Tenants');
  await page.presses('New tenant');
  await dialog.getByLabel('Name').fill('demo');
  await page.presses('Create', dialog);
  await page.sees('already exists in the configuration file');
  await dialog.getByLabel('Name').fill('acme');
  await page.presses('Create', dialog);
  const first = await takeSecret();
  await createUser(first);
  await page.getByRole('searchbox').pressSequentially('ac');
  await until(['acme'], () => page.getByRole('rowheader').allTextContents());
  await page.follows('acme');
  await page
    .getByRole('row')
    .filter({ hasText: /^Users1No limit$/ })
    .waitFor();

  await page.presses('Edit settings');
  await dialog.getByLabel('New setting').fill('policy.edit_window');
  await dialog.getByLabel('Value').fill('soon');
  await page.presses('Save', dialog);
  await page.sees('it must be a duration');
  await page.evaluate(await readFile(axe, 'utf8'));
  await until([], () => page.evaluate(accessibilityViolations));
  await dialog.getByLabel('Value').fill('90m');
  await page.presses('Save', dialog);
  await page.getByRole('cell', { name: '90m' }).waitFor();

  await page.presses('New client secret');
  await page.presses('Replace secret');
  const second = await takeSecret();
  await assert.rejects(createUser(first));
  await page.presses('Suspend');
  await page.presses('Suspend', dialog);
  await page.sees('Will be deleted');
  await assert.rejects(createUser(second), /suspended/);
  await page.presses('Resume');
  await page.sees('Resumed.');
  await page.follows('View users');
  await page.getByRole('link', { name: 'dan' }).waitFor();

  await page.getByRole('combobox', { name: 'Tenant' }).selectOption('All tenants…');
  await page.follows('acme');
  await page.presses('Delete');
  await dialog.getByRole('textbox').fill('acme');
  await page.presses('Delete', dialog);
  await page.sees('1 in total');
  await assert.rejects(createUser(second));
});

inConsole('the console checks that the call relay is reachable', async ({ page }) => {
  const seesRow = (hasText) => page.getByRole('row').filter({ hasText }).waitFor();
  await page.follows('Calls');
  await seesRow(/UDP.*Reachable/);
  await seesRow(/TCP.*Reachable/);
  await page.sees('This is a local or private address');

  await page.route('**/admin/calls', async (route) => {
    const status = await (await route.fetch({ headers: await route.request().allHeaders() })).json();
    const relay = status.ice_servers.find((s) => s.credential);
    relay.credential = 'wrong';
    relay.urls = relay.urls.map((url) => url.replace(/:\d+\?transport=tcp/, ':1025?transport=tcp'));
    await route.fulfill({ json: status });
  });
  await page.presses('Check again');
  await seesRow(/UDP.*Rejected/);
  await seesRow(/TCP.*Unreachable/);
});
