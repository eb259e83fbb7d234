// Serves app.jsx, bundled from the packed packages in $KITH_PACKAGES, and opens it in Chromium.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { copyFile, mkdir, mkdtemp, readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { accessibilityViolations, axe } from '../../../web/test/accessibility.test.mjs';
import { shared } from '../../../web/test/fixture.mjs';
import { NetworkProxy } from '../../../web/test/proxy.mjs';

const html = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Chat</title>
<body style="margin: 0">
<main></main>
<script type="module" src="/app.js"></script>`;

const webModules = join(import.meta.dirname, '../../../web/node_modules');

/** The browser's engine loads this file from beside its worker. */
const olmPath = '/pkg/matrix_sdk_crypto_wasm_bg.wasm';

async function install(project) {
  assert.ok(process.env.KITH_PACKAGES, 'set KITH_PACKAGES to the output directory of `./pack 0.1.0`');
  for (const [name, archive] of Object.entries({ sdk: 'sdk_typescript', ui: 'ui' })) {
    const directory = join(project, 'node_modules/@kith', name);
    await mkdir(directory, { recursive: true });
    const path = join(process.env.KITH_PACKAGES, `kith_0.1.0_${archive}.tgz`);
    execFileSync('tar', ['-xzf', path, '-C', directory, '--strip-components=1']);
  }
  for (const name of ['app.jsx', 'engines.mjs']) await copyFile(join(import.meta.dirname, name), join(project, name));
}

async function bundle(project, entryPoint) {
  const { outputFiles } = await build({
    absWorkingDir: project,
    entryPoints: [entryPoint],
    nodePaths: [join(import.meta.dirname, '../node_modules'), webModules],
    alias: { 'react-native': 'react-native-web' },
    resolveExtensions: ['.web.js', '.js'],
    define: { __DEV__: 'true', global: 'globalThis' },
    jsx: 'automatic',
    format: 'esm',
    bundle: true,
    write: false,
  });
  return outputFiles[0].text;
}

/** serveApp returns the app's origin, the directory of its SDK, and a function that stops serving it. */
export async function serveApp() {
  const project = await mkdtemp(join(tmpdir(), 'kith-ui-'));
  const sdk = join(project, 'node_modules/@kith/sdk');
  await install(project);
  const files = {
    '/app.js': ['text/javascript', await bundle(project, 'app.jsx')],
    '/worker.js': ['text/javascript', await bundle(project, join(sdk, 'dist/encryption/worker.js'))],
    [olmPath]: ['application/wasm', await readFile(join(webModules, '@matrix-org/matrix-sdk-crypto-wasm', olmPath))],
  };
  const server = createServer((request, response) => {
    const [type, body] = files[request.url] ?? ['text/html', html];
    response.setHeader('Content-Type', type);
    response.end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  function close() {
    server.close();
    rmSync(project, { recursive: true });
  }
  return { origin: `http://127.0.0.1:${server.address().port}`, sdk, close };
}

/** AppUser adds the app, on a phone-sized screen, to a user from `fixture.apiUser`. */
export class AppUser {
  /** `images` has the files that the browser gets for other servers' URLs. The page can call `functions`. */
  static async open(origin, user, query = {}, settings = {}, images = {}, functions = {}) {
    const app = new AppUser();
    app.fetchToken = () => user.server.token(user.id, query.device ?? 'app');
    user.link = await NetworkProxy.open(user.server.port);
    user.context = await shared.context({ viewport: { width: 390, height: 780 }, locale: 'en-US', ...settings });
    user.context.on('weberror', (event) => user.errors.push(String(event.error().stack)));
    user.context.on('console', (message) => message.type() === 'error' && user.errors.push(message.text()));
    await user.context.exposeFunction('fetchToken', () => app.fetchToken());
    for (const [name, run] of Object.entries(functions)) await user.context.exposeFunction(name, run);
    for (const [url, { buffer }] of Object.entries(images))
      await user.context.route(url, (route) => route.fulfill({ body: buffer }));
    user.page = await user.context.newPage();
    await user.page.goto(`${origin}/?${new URLSearchParams({ url: user.link.url, user: user.id, ...query })}`);
    return Object.assign(app, { page: user.page, link: user.link });
  }

  get field() {
    return this.page.getByRole('textbox', { name: 'Message' });
  }

  text(text) {
    return this.page.getByText(text, { exact: typeof text === 'string' }).filter({ visible: true });
  }

  sees(text) {
    return this.text(text).first().waitFor();
  }

  presses(name) {
    return this.page.getByRole('button', { name, exact: typeof name === 'string' }).click();
  }

  async writes(text) {
    await this.field.fill(text);
    await this.presses('Send');
  }

  /** chooses selects an action from a message's menu. */
  async chooses(action, text) {
    await this.text(text).last().click({ button: 'right' });
    await this.presses(action);
  }

  async attaches(action, file) {
    await this.presses('Attach');
    const chooser = this.page.waitForEvent('filechooser');
    await this.presses(action);
    await (await chooser).setFiles(file);
  }

  /** checkScreen runs axe-core in light and dark, and saves screenshots if SCREENSHOTS names a directory. */
  async checkScreen(name) {
    await this.page.addScriptTag({ path: axe });
    // The kit is a part of a page, and a sheet covers the page's landmarks.
    const rules = ['page-has-heading-one', 'region'].map((id) => ({ id, enabled: false }));
    await this.page.evaluate((rules) => globalThis.axe.configure({ rules }), rules);
    for (const colorScheme of ['dark', 'light']) {
      await this.page.emulateMedia({ colorScheme });
      await this.page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve))));
      if (process.env.SCREENSHOTS)
        await this.page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}-${colorScheme}.png`) });
      assert.deepEqual(await this.page.evaluate(accessibilityViolations), [], name);
    }
  }
}
