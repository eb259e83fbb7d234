// Runs the Jest tests against a server, and uses the example in Chromium. `run` prepares the app in APP_DIR.
// Set SCREENSHOT_DIR to save pictures of the example.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createSecureServer } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { startMarketplace } from '../../../sdk/ui/test/marketplace.mjs';
import { Fixture, launch, shared, until, which } from '../../../web/test/fixture.mjs';
import { sampleImage } from '../../../web/test/samples.mjs';
import { Server } from '../../../web/test/server.mjs';

const { APP_DIR, SCREENSHOT_DIR } = process.env;
const inRepository = (path) => fileURLToPath(new URL(`../../../${path}`, import.meta.url));

/** With an empty cache, Jest first compiles React Native. In ms. */
const jestStartTimeout = 300_000;

/** setUp returns a temporary directory, and a function that adds a cleanup. Cleanups run in reverse order. */
function setUp(t) {
  const dir = mkdtempSync(join(tmpdir(), 'kith-ui-'));
  const cleanups = [() => rmSync(dir, { recursive: true })];
  t.after(async () => {
    for (const cleanup of cleanups.reverse()) await cleanup();
  });
  return { dir, defer: (cleanup) => cleanups.push(cleanup) };
}

async function listen(server, defer) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  defer(() => server.close());
  return server.address().port;
}

/** startPushProviders starts a fake APNs and FCM, which appends each push to the file `log`. */
async function startPushProviders({ dir, defer }) {
  const [key, cert, apnsKey, fcmKey, log] = ['key.pem', 'cert.pem', 'apns.p8', 'fcm.json', 'pushes'].map((name) =>
    join(dir, name),
  );
  const subject = ['-subj', '/CN=push', '-addext', 'subjectAltName=IP:127.0.0.1'];
  execFileSync('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-keyout', key, '-out', cert, ...subject], {
    stdio: 'pipe',
  });
  const tls = { key: readFileSync(key, 'utf8'), cert: readFileSync(cert), allowHTTP1: true };
  const server = createSecureServer(tls, async (request, response) => {
    const body = await text(request);
    response.setHeader('Content-Type', 'application/json');
    if (request.url === '/token')
      return response.end('{"access_token": "a", "token_type": "Bearer", "expires_in": 3600}');
    appendFileSync(log, `${JSON.stringify({ path: request.url, body: JSON.parse(body) })}\n`);
    response.end('{}');
  });
  const url = `https://127.0.0.1:${await listen(server, defer)}`;
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const account = {
    project_id: 'app',
    client_email: 'app@example.org',
    private_key: tls.key,
    token_uri: `${url}/token`,
  };
  writeFileSync(apnsKey, privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 });
  writeFileSync(fcmKey, JSON.stringify(account), { mode: 0o600 });
  writeFileSync(log, '');
  const settings = [
    'wait=100ms',
    `apns.url=${url}`,
    `apns.key_file=${apnsKey}`,
    'apns.key_id=ABC123DEFG',
    'apns.team_id=DEF123GHIJ',
    'apns.topic=org.example.app',
    `fcm.url=${url}`,
    `fcm.key_file=${fcmKey}`,
  ];
  return { cert, log, settings: settings.map((setting) => `tenants.demo.push.${setting}`) };
}

async function runJest(file, variables) {
  const env = { ...process.env, ...variables, PHOTO: inRepository('internal/media/testdata/rgb.jpg') };
  const jest = spawn('npx', ['jest', '--config=jest/config.mjs', file], { cwd: APP_DIR, env, stdio: 'inherit' });
  assert.deepEqual(await once(jest, 'exit'), [0, null]);
}

const variablesOf = (server) => ({
  SERVER_URL: `http://127.0.0.1:${server.port}`,
  SIGNING_KEY: server.key.export({ type: 'pkcs8', format: 'pem' }),
});

test('the Expo module passes its Jest tests', async (t) => {
  const context = setUp(t);
  const push = await startPushProviders(context);
  const settings = [...push.settings, 'tenants.demo.policy.message_requests=false'];
  const server = await Server.startWithDefaults('dev', settings, { SSL_CERT_FILE: push.cert });
  context.defer(() => server.stop());
  await runJest('expo.test.tsx', { ...variablesOf(server), PUSH_LOG: push.log });
});

/** answerInWebClient is Bob's side of web-client.test.tsx. */
async function answerInWebClient(bob) {
  const photoWidths = () => bob.log.locator('img[src^="blob:"]').evaluateAll((all) => all.map((i) => i.naturalWidth));
  const photo = await sampleImage('bay', 900, 600);
  await bob.log.getByText('Where do we meet?').waitFor({ timeout: jestStartTimeout });
  await bob.writes('At the pier');

  await bob.page.getByRole('button', { name: 'Add', exact: true }).click();
  const chooser = bob.page.waitForEvent('filechooser');
  await bob.page.getByRole('menuitem', { name: 'Photo or video' }).click();
  await (await chooser).setFiles(photo);
  await bob.page.getByRole('dialog').getByRole('button', { name: 'Send', exact: true }).click();
  await until(2, async () => (await photoWidths()).filter(Boolean).length);

  await bob.reacts('👍', 'Where do we meet?');
  await bob.log.getByRole('button', { name: /❤.*1/ }).waitFor();

  await bob.log.getByRole('link', { name: '1 reply' }).click();
  const thread = bob.page.getByRole('region', { name: 'Thread', exact: true });
  await thread.getByText('The north pier?').waitFor();
  await thread.getByRole('textbox').fill('Yes, see you there');
  await thread.getByRole('textbox').press('Enter');
}

test('under Jest, the kit talks to the web client', async (t) => {
  const { defer } = setUp(t);
  defer(() => shared.stop());
  shared.server = await Server.startWithDefaults('standard');
  shared.browser = await launch(which('chromium'));
  const fixture = new Fixture();
  defer(() => fixture.end());
  const ann = await fixture.apiUser('Ann');
  const bob = await fixture.person('Bob');
  const chat = await fixture.group('Sunday paddle', bob, ann);
  await bob.opens('Sunday paddle');
  const variables = { ...variablesOf(shared.server), USER_ID: ann.id, CHAT_ID: String(chat) };
  await Promise.all([runJest('web-client.test.tsx', variables), answerInWebClient(bob)]);
});

test('the example passes its Jest tests', async (t) => {
  const { kithUrl, backendUrl } = await startMarketplace(t, APP_DIR);
  await runJest('example.test.tsx', { EXPO_PUBLIC_KITH_URL: kithUrl, EXPO_PUBLIC_BACKEND_URL: backendUrl });
});

test('in the example, a buyer books, the seller answers, and support takes over', async (t) => {
  const context = setUp(t);
  // The bundle has the default addresses, but the test uses free ports.
  const site = createServer((request, response) => {
    if (request.url === '/') return response.end(readFileSync(join(APP_DIR, 'web/index.html')));
    if (!request.url.endsWith('.js')) return response.writeHead(404).end();
    const script = readFileSync(join(APP_DIR, 'web', request.url), 'utf8');
    response.setHeader('Content-Type', 'text/javascript; charset=utf-8');
    response.end(script.replace(/http:\/\/127\.0\.0\.1:(8000|3000)/g, (_, port) => addresses[port]));
  });
  const origin = `http://localhost:${await listen(site, context.defer)}`;
  const { kithUrl, backendUrl } = await startMarketplace(t, APP_DIR, { origin });
  const addresses = { 8000: kithUrl, 3000: backendUrl };

  const browser = await launch(which('chromium'));
  context.defer(() => browser.close());
  const errors = [];
  const press = (page, name) => page.getByRole('button', { name, exact: typeof name === 'string' }).click();
  const capture = (page, name) => SCREENSHOT_DIR && page.screenshot({ path: join(SCREENSHOT_DIR, `${name}.png`) });
  async function signIn(name, colorScheme) {
    const page = await browser.newPage({ viewport: { width: 390, height: 560 }, deviceScaleFactor: 2, colorScheme });
    page.on('pageerror', (error) => errors.push(error));
    await page.goto(origin);
    await press(page, `Sign in as ${name}`);
    await page.getByText('City bike').waitFor();
    return page;
  }
  async function say(from, to, message, received = message) {
    await from.getByRole('textbox', { name: 'Message' }).fill(message);
    await press(from, 'Send');
    await to.getByText(received, { exact: true }).waitFor();
  }

  const seller = await signIn('Leo', 'dark');
  const buyer = await signIn('Maya', 'light');
  await capture(buyer, 'listings');
  await buyer.getByRole('button', { name: 'Book', exact: true }).first().click();
  await press(seller, 'Bookings (1)');
  await press(seller, /City bike/);
  await seller.getByRole('note').getByText('Maya booked this for $12 a day.').waitFor();
  await say(buyer, seller, 'Can I get it at 6? Call +44 7700 900123', 'Can I get it at 6? Call [hidden]');
  await say(seller, buyer, 'Sure, see you then.');
  await buyer
    .getByRole('button', { name: /Message actions/ })
    .last()
    .click();
  await press(buyer, 'React with 👍');
  await seller.getByText('👍 1').waitFor();
  await capture(buyer, 'buyer');
  await capture(seller, 'seller');

  await press(buyer, 'More');
  await buyer.getByRole('button', { name: 'Report' }).waitFor();
  assert.equal(await buyer.getByRole('button', { name: 'Leave' }).count(), 0);
  await press(buyer, 'Cancel');
  await press(buyer, 'Get help');
  const agent = await signIn('Support', 'light');
  await press(agent, /^Support/);
  await press(agent, /City bike/);
  await agent.getByText('Sure, see you then.').waitFor();
  await say(agent, buyer, 'How can I help?');
  await press(buyer, 'Back');
  await press(buyer, /^Bookings/);
  await buyer.getByText('No chats yet').waitFor();
  assert.deepEqual(errors, []);
});
