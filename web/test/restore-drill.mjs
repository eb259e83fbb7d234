// Destroys a server's data directory at random moments under `kith load day`, and restores it. It fails unless every message
// and file that was acknowledged more than 10 seconds earlier is back. Run it with `make restore-drill`.
import { execFile, spawn } from 'node:child_process';
import { copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { binary, Server } from './server.mjs';

const { ROUNDS = 50, SETS = 1, S3_SERVER } = process.env;
const maxLossMs = 10_000;
const root = await mkdtemp(join(tmpdir(), 'kith-drill-'));
const kith = async (...args) => (await promisify(execFile)(binary, args)).stdout;
const dataOf = (server) => join(server.dir, 'data');
const children = [];

function freeAddress() {
  const probe = createServer().listen(0, '127.0.0.1');
  return new Promise((resolve) =>
    probe.once('listening', () => {
      const address = `127.0.0.1:${probe.address().port}`;
      probe.close(() => resolve(address));
    }),
  );
}

async function retry(action) {
  for (const end = Date.now() + 120_000; ; await sleep(200)) {
    try {
      return await action();
    } catch (error) {
      if (Date.now() > end) throw error;
    }
  }
}

/** startS3 starts an S3 server, and returns a function that gives the settings for a prefix. */
async function startS3() {
  const address = await freeAddress();
  await mkdir(join(root, 's3/drill'), { recursive: true });
  await mkdir(join(root, 'attributes'));
  await writeFile(join(root, 'secret'), 'the-secret', { mode: 0o600 });
  const flags = ['--quiet', '--keep-alive', `--port=${address}`, '--access=drill', '--secret=the-secret'];
  children.push(spawn(S3_SERVER, [...flags, 'posix', `--sidecar=${join(root, 'attributes')}`, join(root, 's3')]));
  await retry(() => fetch(`http://${address}`));
  const values = [`url=http://${address}`, 'bucket=drill', 'access_key=drill', `secret_key_file=${root}/secret`];
  return (section, prefix) => [...values, `prefix=${prefix}`].map((value) => `${section}.s3.${value}`);
}

async function start(dir, settings) {
  const server = await Server.startIn(dir, settings, 0, ['tenants.demo.profile=bench', 'log.level=error']);
  children.push(server.process);
  return server;
}

/** startSecondSet starts a node that joins the cluster of the node at an internal address. */
async function startSecondSet(dir, settings, internal) {
  const invite = ['cluster', 'invite', '--json', `--addr=${internal}`, `--listen=${await freeAddress()}`];
  const invitation = JSON.parse(await retry(() => kith(...invite))).join;
  const own = ['cluster.name=b', `cluster.listen=${await freeAddress()}`, `cluster.join=${invitation}`];
  return start(dir, [...settings, ...own]);
}

/** write sends messages and files to new groups until the server is gone, and returns those that were acknowledged. */
async function write(server, round) {
  const token = server.token(`witness${round}`, 'drill');
  let requests = 0;
  const call = (method, body) => server.call(token, method, { request_id: `r${requests++}`, ...body });
  const acknowledged = [];
  const groups = [];
  for (let i = 0; i < 4; i++) groups.push((await call('Groups.Create', { name: 'Drill' })).conversation_id);
  for (let i = 0; ; i++) {
    const sent = { conversation_id: groups[i % groups.length], text: `message ${i} of round ${round}` };
    try {
      if (i % 10 === 0) {
        const url = `http://127.0.0.1:${server.port}/v1/uploads?filename=a.txt`;
        const headers = { Authorization: `Bearer ${token}` };
        sent.ref = (await (await fetch(url, { method: 'POST', headers, body: sent.text.repeat(5000) })).json()).ref;
      }
      const content = sent.ref ? { file: { media: { ref: sent.ref } } } : { text: { text: sent.text } };
      const { seq } = await call('Messages.Send', { conversation_id: sent.conversation_id, content });
      acknowledged.push({ ...sent, seq, at: Date.now() });
    } catch (error) {
      if (server.process.killed) return acknowledged;
      throw error;
    }
    await sleep(50);
  }
}

async function isRestored(server, round, { conversation_id, seq, text, ref }) {
  const token = server.token(`witness${round}`, 'drill');
  const page = await server
    .call(token, 'Messages.History', { conversation_id, after: seq - 1, limit: 1 })
    .catch(() => ({}));
  if (!ref) return JSON.stringify(page).includes(`"${text}"`);
  const url = `http://127.0.0.1:${server.port}/v1/files/${ref}?conversation_id=${conversation_id}&seq=${seq}`;
  const file = await fetch(url, { headers: { Authorization: `Bearer ${token}` } });
  return (await file.text()) === text.repeat(5000);
}

/** destroy kills the nodes under load at a random moment, deletes their data, and returns what they had acknowledged. */
async function destroy(nodes, round) {
  const [first] = nodes;
  const target = [`--addr=127.0.0.1:${first.port}`, `--internal=${first.internal}`, `--data-dir=${dataOf(first)}`];
  const load = spawn(binary, ['load', 'day', ...target, '--users=300', '--churn=5', '--rate=100', '--duration=1m']);
  children.push(load);
  const written = write(first, round);
  await sleep(maxLossMs + Math.random() * maxLossMs);
  if (load.exitCode !== null) throw new Error(`kith load has ended: ${load.stderr.read()}`);
  for (const { process } of nodes) process.kill('SIGKILL');
  const at = Date.now();
  load.kill('SIGKILL');
  for (const node of nodes) {
    await node.ended;
    node.agent.destroy();
    await copyFile(join(dataOf(node), 'keys/_encryption.key'), join(node.dir, 'saved.key'));
    await rm(dataOf(node), { recursive: true });
  }
  return { at, acknowledged: await written };
}

async function restore(nodes, settings) {
  const flags = [...settings.map((s) => `--set=${s}`), ...nodes.map(({ dir }) => `--key-file=${dir}/saved.key`)];
  for (const [i, node] of nodes.entries()) {
    const set = nodes.length > 1 ? [`--replica-set=${32 * i}`] : [];
    const own = `--set=data_dir=${dataOf(node)}`;
    const { log } = JSON.parse(await kith('restore', '--json', own, ...set, ...flags));
    if (log.gap) throw new Error(log.gap);
  }
  if (nodes.length === 1) return [await start(nodes[0].dir, settings)];
  const internal = await freeAddress();
  const own = ['cluster.name=a', `cluster.listen=${await freeAddress()}`, `listen.internal=${internal}`];
  return Promise.all([start(nodes[0].dir, [...settings, ...own]), startSecondSet(nodes[1].dir, settings, internal)]);
}

try {
  const bucket = S3_SERVER && (await startS3());
  const settings = bucket ? bucket('backup', 'backups') : [`backup.dir=${join(root, 'backups')}`];
  if (SETS > 1) settings.push(...bucket('files', 'files'));
  const dirs = [join(root, 'a'), join(root, 'b')];
  for (const dir of dirs) await mkdir(dir);
  let nodes = [await start(dirs[0], [...settings, 'cluster.name=a'])];
  if (SETS > 1) {
    nodes.push(await startSecondSet(dirs[1], settings, nodes[0].internal));
    await retry(() => kith('cluster', 'split', '0', '--onto=b', `--addr=${nodes[0].internal}`));
  }
  const losses = [];
  for (let round = 1; round <= ROUNDS; round++) {
    const { at, acknowledged } = await destroy(nodes, round);
    nodes = await restore(nodes, settings);
    let lossMs = 0;
    for (const sent of acknowledged) {
      if (!(await isRestored(nodes[0], round, sent))) lossMs = Math.max(lossMs, at - sent.at);
    }
    console.log(`round ${round}: ${acknowledged.length} acknowledged, the last ${lossMs} ms lost`);
    losses.push(lossMs);
  }
  losses.sort((a, b) => a - b);
  console.log(`lost at most ${losses.at(-1)} ms, with a median of ${losses[losses.length >> 1]} ms`);
  process.exitCode = losses.at(-1) > maxLossMs ? 1 : 0;
} finally {
  for (const child of children) child.kill('SIGKILL');
  await rm(root, { recursive: true, maxRetries: 5 });
}
process.exit();
