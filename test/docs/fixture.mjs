// Simulates a reader of the documentation, with an empty folder, a shell and a browser.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFile, mkdir, mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { NetworkProxy } from '../../web/test/proxy.mjs';
import { shared, until } from '../../web/test/fixture.mjs';

export const resolvePath = (path) => fileURLToPath(new URL(path, import.meta.url));
export const defaultAddress = '127.0.0.1:8000';
export const address = () => `127.0.0.1:${shared.server.port}`;
export const get = async (path) => (await fetch(`http://${address()}${path}`)).text();
export const phone = { viewport: { width: 390, height: 780 } };

/** small holds the environment variables that let several servers share a machine. */
export const small = {
  KITH_LISTEN__WS: '127.0.0.1:0',
  KITH_LISTEN__INTERNAL: '127.0.0.1:0',
  KITH_STORAGE__MIN_FREE_BYTES: '0',
  KITH_STORAGE__MEM_TABLE_BYTES: '8MiB',
};

/** blocksIn returns the blocks of code in Markdown, each with its language and the name after it. */
export function blocksIn(markdown) {
  const matches = [...markdown.matchAll(/^```(\w+) ?(.*)\n([\s\S]*?)^```$/gm)];
  return matches.map(([, language, name, code]) => ({ language, name, code }));
}

/** codeBlocks returns the blocks of code of a served page. */
export const codeBlocks = async (page) => blocksIn(await get(`/docs/${page}.md`));

export const tests = [];

/** test adds a test, which gets a reader. */
export function test(name, body) {
  tests.push({ name, run: () => withReader(body) });
}

/** withReader calls body with a new reader, and then stops what the reader started. */
export async function withReader(body) {
  const reader = new Reader();
  reader.dir = await mkdtemp(join(tmpdir(), 'kith-docs-'));
  try {
    await body(reader);
    assert.deepEqual(reader.errors, []);
  } finally {
    for (const end of reader.ends.reverse()) await end();
    await rm(reader.dir, { recursive: true });
  }
}

class Reader {
  ends = [];
  errors = [];
  env = {
    ...process.env,
    PATH: `${resolvePath('../../bin')}:${resolvePath('node_modules/.bin')}:${process.env.PATH}`,
    npm_config_prefer_offline: 'true',
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  };

  adds(file, text) {
    return appendFile(join(this.dir, file), text);
  }
  hasPackages() {
    return symlink(resolvePath('node_modules'), join(this.dir, 'node_modules'));
  }

  /** hasSDK installs the SDK and a WebSocket library in the reader's folder. */
  async hasSDK() {
    await mkdir(join(this.dir, 'node_modules'));
    for (const [name, from] of [
      ['centrifuge', '../../web/'],
      ['ws', ''],
    ])
      await symlink(resolvePath(`${from}node_modules/${name}`), join(this.dir, 'node_modules', name));
  }

  /** hasServerClient makes `@kith/sdk/server` load the SDK's sources, which is much faster than packing them. */
  async hasServerClient() {
    await mkdir(join(this.dir, 'node_modules/@kith/sdk'), { recursive: true });
    await this.adds('node_modules/@kith/sdk/package.json', '{"exports": {"./server": "./server.ts"}}');
    await symlink(
      resolvePath('../../sdk/typescript/src/server.ts'),
      join(this.dir, 'node_modules/@kith/sdk/server.ts'),
    );
  }

  /** runs runs shell commands to completion, and returns their output. */
  async runs(commands) {
    return (await promisify(execFile)('bash', ['-ec', commands], { cwd: this.dir, env: this.env })).stdout;
  }

  /**
   * starts runs a command in the background, waits for output that matches `pattern`, and returns the first capture
   * group.
   */
  async starts(command, pattern) {
    const child = spawn('bash', ['-c', `exec ${command}`], { cwd: this.dir, env: this.env });
    const ended = once(child, 'exit');
    this.ends.push(() => {
      child.kill('SIGKILL');
      return ended;
    });
    let printed = '';
    for (const out of [child.stdout, child.stderr])
      out.on('data', (part) => {
        printed += part;
      });
    await until(true, () => pattern.test(printed) || printed);
    return printed.match(pattern)[1];
  }

  /** link opens a proxy that can simulate network failures. Its target port, `to`, can be set later. */
  async link(to) {
    const link = await NetworkProxy.open();
    this.ends.push(() => link.close());
    return Object.assign(link, {
      to,
      port: new URL(link.url).port,
      join: (near) => NetworkProxy.prototype.join.call(link, near, link.to),
    });
  }

  async browses(url, settings) {
    const context = await shared.browser.newContext(settings);
    this.ends.push(() => context.close());
    context.setDefaultTimeout(60_000);
    context.on('weberror', (e) => this.errors.push(String(e.error().stack)));
    context.on('console', (m) => {
      if (m.text().includes('Content Security Policy')) this.errors.push(m.text());
    });
    await context.addInitScript({ path: resolvePath('../../web/node_modules/axe-core/axe.min.js') });
    const page = await context.newPage();
    await page.goto(url);
    return page;
  }
}

/** accessibilityViolations returns axe's violations, and reports a page that is wider than its window. */
export const accessibilityViolations = (page) =>
  page.evaluate(async () => {
    const { violations } = await globalThis.axe.run(document, { resultTypes: ['violations'] });
    const found = violations.flatMap((v) => v.nodes.map((n) => `${v.help}: ${n.html.slice(0, 200)}`));
    return document.documentElement.scrollWidth > innerWidth ? [...found, `${location.pathname} is too wide`] : found;
  });
