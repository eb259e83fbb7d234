// Starts Kith and the example's backend as its README does, but on free ports.

import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../../web/test/fixture.mjs';
import { NetworkProxy } from '../../../web/test/proxy.mjs';
import { binary } from '../../../web/test/server.mjs';

/**
 * startMarketplace runs both servers until the test ends. `project` is a directory in which `@kith/sdk` is installed,
 * and `settings` are values for `kith serve --set`.
 */
export async function startMarketplace(t, project, { origin = 'http://localhost:8081', settings = [] } = {}) {
  const cwd = mkdtempSync(join(project, 'marketplace-'));
  const cleanups = [() => rmSync(cwd, { recursive: true })];
  t.after(async () => {
    for (const cleanup of cleanups.reverse()) await cleanup();
  });

  async function start([program, ...args], env, ready) {
    const child = spawn(program, args, { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] });
    const exited = once(child, 'exit');
    cleanups.push(() => child.kill('SIGKILL') && exited);
    let output = '';
    child.stdout.on('data', (text) => (output += text));
    await until(true, () => ready.test(output) || child.exitCode !== null);
    if (!ready.test(output)) throw new Error(`${program} ended before it was ready`);
    return { found: ready.exec(output)[1], output: () => output };
  }

  for (const name of ['backend.mjs', 'listings.json', 'kith.toml'])
    copyFileSync(join(import.meta.dirname, '../example', name), join(cwd, name));
  const TOKEN_SECRET = randomBytes(32).toString('hex');
  const WEBHOOK_SECRET = `whsec_${randomBytes(32).toString('base64')}`;
  writeFileSync(join(cwd, 'token.secret'), TOKEN_SECRET, { mode: 0o600 });

  // Kith needs the webhook's address before the backend can start.
  const relay = await NetworkProxy.open();
  cleanups.push(() => relay.close());
  relay.cut();
  const overrides = [
    ...['listen.ws=127.0.0.1:0', 'listen.internal=127.0.0.1:0', 'storage.min_free_bytes=0', 'log.level=error'],
    ...[`origins=${origin}`, `tenants.market.webhook.url=${relay.url}/webhook`, ...settings],
  ];
  const serve = [binary, 'serve', '--json', '--config=kith.toml', ...overrides.map((setting) => `--set=${setting}`)];
  const kith = await start(serve, { KITH_TENANTS__MARKET__WEBHOOK__SECRET: WEBHOOK_SECRET }, /^({.*})\n/m);
  const { http: kithUrl, internal } = JSON.parse(kith.found);
  const createKey = ['key', 'create', 'backend', '--scope=users,read,moderate,system'];
  const SERVER_KEY = execFileSync(binary, [...createKey, `--addr=${new URL(internal).host}`], {
    cwd,
    encoding: 'utf8',
  });

  const env = { PORT: '0', APP_ORIGIN: origin, CHAT_URL: kithUrl, SERVER_KEY, TOKEN_SECRET, WEBHOOK_SECRET };
  const backend = await start([process.execPath, 'backend.mjs'], env, /(http:\/\/[\d.:]+)\n/);
  relay.join = (near) => NetworkProxy.prototype.join.call(relay, near, new URL(backend.found).port);
  await relay.restore();
  return { kithUrl, backendUrl: backend.found, backendOutput: backend.output, key: SERVER_KEY };
}
