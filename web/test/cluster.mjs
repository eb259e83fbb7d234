// Several servers behind one address, which passes each connection to a node or a gateway that is ready.

import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { binary, Server } from './server.mjs';
import { until } from './fixture.mjs';

const run = async (...words) => (await promisify(execFile)(binary, words)).stdout;
const isReady = (node) =>
  fetch(`http://${node.internal}/readyz`).then(
    (r) => r.ok,
    () => false,
  );

/** A Cluster starts as a single server. A Fixture can use it in place of a Server. */
export class Cluster extends Server {
  static async start() {
    const cluster = new Cluster();
    cluster.nodes = [await Server.start('cluster.name=node-1', 'log.level=error')];
    cluster.front = createServer((near) => cluster.#pass(near)).listen(0, '127.0.0.1');
    await once(cluster.front, 'listening');
    return Object.assign(cluster, { key: cluster.nodes[0].key, port: cluster.front.address().port });
  }

  gateways = []; // If there are any, they get all connections.
  #turn = 0;

  async #pass(near) {
    near.on('error', () => {}); // The socket closes after an error.
    const ready = await this.ready(this.gateways.length ? this.gateways : this.nodes);
    if (!ready.length || near.destroyed) return near.destroy();
    const far = connect(ready[this.#turn++ % ready.length].port, '127.0.0.1');
    for (const [one, other] of [
      [near, far],
      [far, near],
    ])
      one
        .setNoDelay()
        .on('error', () => other.destroy())
        .pipe(other);
  }

  async ready(servers = this.nodes) {
    return (await Promise.all(servers.map(async (node) => (await isReady(node)) && node))).filter(Boolean);
  }

  /**
   * status returns a node's view of the cluster. If the cluster cannot survive the loss of a node, the command fails
   * but still prints the status.
   */
  async status(node) {
    return JSON.parse(await run('cluster', 'status', '--json', `--addr=${node.internal}`).catch((no) => no.stdout));
  }

  /** isWhole waits until the cluster can survive the loss of any one node. */
  async isWhole() {
    const look = async (node) => {
      const s = await this.status(node);
      await sleep(100);
      return s.spare === 1 && s.nodes.every((n) => n.ready);
    };
    for (const node of this.nodes) await until(true, () => look(node));
  }

  /** grows adds two nodes. */
  async grows() {
    for (const name of ['node-2', 'node-3']) {
      const invitation = JSON.parse(
        await run('cluster', 'invite', '--json', '--listen=127.0.0.1:0', `--addr=${this.nodes[0].internal}`),
      );
      this.nodes.push(
        await Server.start(
          `cluster.name=${name}`,
          'log.level=error',
          'cluster.listen=127.0.0.1:0',
          `cluster.join=${invitation.join}`,
        ),
      );
    }
    await this.isWhole();
  }

  async addGateway() {
    const name = `gateway-${this.gateways.length + 1}`;
    this.gateways.push(await Server.gateway(this.nodes[0], `cluster.name=${name}`, 'log.level=error'));
  }

  async leader() {
    return this.nodes[(await this.status((await this.ready())[0])).leader.at(-1) - 1];
  }

  /** ends sends a signal to a node, and returns its exit code. */
  ends(node, signal) {
    node.process.kill(signal);
    return node.ended;
  }

  /** starts restarts a stopped node. */
  async starts(node) {
    const i = this.nodes.indexOf(node);
    this.nodes[i] = await Server.startIn(node.dir, [`cluster.name=node-${i + 1}`, 'log.level=error']);
  }

  recovers(node) {
    return run('cluster', 'recover', '--yes', `--data-dir=${join(node.dir, 'data')}`, '--set=storage.min_free_bytes=0');
  }

  async stop() {
    this.front.close();
    this.agent.destroy();
    const servers = [...this.nodes, ...this.gateways];
    for (const server of servers) server.process.kill('SIGKILL');
    await Promise.allSettled(servers.map((server) => server.stop())); // stop throws for a server that was killed.
  }
}
