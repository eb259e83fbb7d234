// Passes the runner's commands to page.mjs in Chromium, whose profile is the device's storage. See ../README.md.

import { readFile, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';

const root = join(import.meta.dirname, '../../..');
const { chromium } = createRequire(join(root, 'web/package.json'))('playwright-core');

let browser, page;

/** launch opens the page at the server's origin, which stays the same across restarts, as IndexedDB needs. */
async function launch({ url, dir }) {
  browser = await chromium.launchPersistentContext(join(dir, 'profile'), {
    executablePath: join(import.meta.dirname, 'chromium'),
    args: ['--disable-gpu'],
    artifactsDir: join(dir, 'artifacts'), // A killed driver cannot remove a temporary directory.
    chromiumSandbox: false, // Containers often forbid the sandbox.
  });
  await browser.route(`${url}/driver/**`, (route) => {
    const file = new URL(route.request().url()).pathname.replace('/driver/', '');
    return route.fulfill({ path: join(root, 'bin/browser-driver', file) });
  });
  await browser.grantPermissions(['local-network-access']); // An intercepted page counts as a public one.
  [page] = browser.pages();
  page.on('console', (message) => console.error(message.text()));
  page.on('pageerror', (error) => console.error(error));
  await page.goto(`${url}/driver/index.html`);
}

async function run(command) {
  const { op, path } = command;
  if (op === 'open') await launch(command);
  if (op === 'close' && !browser) return { ok: {} };
  const file = op === 'send_file' && { name: basename(path), bytes: [...(await readFile(path))] };
  const reply = await page.evaluate((command) => globalThis.run(command), { ...command, ...file });
  if (op === 'download' && reply.ok) {
    await writeFile(path, Uint8Array.from(reply.ok.bytes));
    return { ok: {} };
  }
  if (op === 'close') {
    await browser.close();
    browser = undefined;
  }
  return reply;
}

for await (const line of createInterface(process.stdin)) {
  const reply = await run(JSON.parse(line)).catch((error) => ({ error: { code: 'untyped', message: error.stack } }));
  process.stdout.write(`${JSON.stringify(reply)}\n`);
}
await browser?.close();
