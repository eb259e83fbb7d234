// Tests the screens that connect and disconnect an agent. The test itself is the agent.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { accessibilityViolations, axe } from './accessibility.test.mjs';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { Server } from './server.mjs';

const verifier = 'a'.repeat(43);

/** startAgent registers an agent. Its `code` resolves when the browser returns to it. */
async function startAgent(origin) {
  const listener = createServer((_, response) => response.end('Signed in')).unref();
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const redirect_uri = `http://127.0.0.1:${listener.address().port}/back`;
  const post = async (path, body, headers) => (await fetch(origin + path, { method: 'POST', body, headers })).json();
  const { client_id } = await post(
    '/oauth/register',
    JSON.stringify({ client_name: 'Scout', redirect_uris: [redirect_uri] }),
  );
  const code_challenge = createHash('sha256').update(verifier).digest('base64url');
  const query = { response_type: 'code', client_id, redirect_uri, code_challenge, code_challenge_method: 'S256' };
  const authorize = await fetch(`${origin}/oauth/authorize?${new URLSearchParams(query)}`, { redirect: 'manual' });
  const returned = once(listener, 'request');
  let token;
  return {
    origin: new URL(redirect_uri).origin,
    route: new URL(authorize.headers.get('location')).hash,
    async signIn() {
      const code = new URL((await returned)[0].url, redirect_uri).searchParams.get('code');
      const form = { grant_type: 'authorization_code', client_id, code, code_verifier: verifier };
      token = (await post('/oauth/token', new URLSearchParams(form))).access_token;
      listener.close();
    },
    tool: (name, args) =>
      post('/mcp', JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name, arguments: args } }), {
        Authorization: `Bearer ${token}`,
        'Content-Type': 'application/json',
        Accept: 'application/json, text/event-stream',
      }),
  };
}

browserTest('agents: a user signs in, approves an agent, reads its receipts and disconnects it', async (fixture) => {
  fixture.server = await Server.start('assistants.sage.url=http://127.0.0.1:9/v1', 'assistants.sage.model=unused');
  const ann = await fixture.signedOutDevice(await fixture.apiUser('Ann'));
  const bob = await fixture.apiUser('Bob');
  const chat_id = String(await fixture.group('Sunday paddle', ann, bob));
  const family = await fixture.group('Family', ann, bob);
  await bob.says(Number(chat_id), 'Who brings the tow line?');
  const { page } = ann;
  const press = (name, within = page) => within.getByRole('button', { name, exact: true }).click();
  const sheet = page.getByRole('dialog');
  const check = async (name) => {
    await page.evaluate(await readFile(axe, 'utf8'));
    assert.deepEqual(await page.evaluate(accessibilityViolations), [], name);
    await fixture.screenshot(ann, `agents-${name}`);
  };

  const agent = await startAgent(`http://127.0.0.1:${fixture.server.port}`);
  await page.setViewportSize({ width: 390, height: 800 });
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await page.goto(`${ann.link.url}/${agent.route}`);
  await page.locator('.sign-in').waitFor();
  await page.goto(ann.signInLink());
  await sheet.getByText('Scout wants to use your account, Ann.').waitFor();
  await sheet.getByText('a program on this device (127.0.0.1)').waitFor();
  const order = () => sheet.getByText(/^(Sunday paddle|Family)$/).allInnerTexts();
  await until(['Sunday paddle', 'Family'], order);
  await bob.says(family, 'Dinner is ready');
  await page.getByText('Dinner is ready').waitFor({ state: 'attached' });
  assert.deepEqual(await order(), ['Sunday paddle', 'Family'], 'a new message reorders the checklist');
  await sheet.getByText('Sunday paddle').click();
  await sheet.getByRole('switch', { name: /^Allow sending/ }).check();
  await check('approval');
  await press('Allow');
  await agent.signIn();
  await page.getByText('Signed in').waitFor();
  ann.requests.delete(agent.origin);

  await agent.tool('read_messages', { chat_id });
  await agent.tool('send_message', { chat_id, text: 'I bring the **tow** line' });
  await page.goto(`${ann.link.url}/#/c/${chat_id}`);
  await ann.sees('I bring the **tow** line');
  await ann.log.getByText('via Scout').waitFor();
  await check('label');

  await page.goto(`${ann.link.url}/#/settings/agents`);
  const card = page.getByRole('list', { name: 'Scout' });
  await card.getByText('Sunday paddle').waitFor();
  await page.getByText('Read 1 message').click();
  await page.getByRole('list', { name: 'Activity' }).getByText('Who brings the tow line?').waitFor();
  await page.getByText('Sent 1 message').waitFor();
  await check('settings');
  await press('Choose chats');
  await sheet.getByText('Family').click();
  await press('Save');
  await card.getByText('Family').waitFor();
  await press('Disconnect');
  await press('Disconnect', sheet);
  await card.waitFor({ state: 'detached' });
  assert.equal((await agent.tool('list_chats', {})).status, 401);
});
