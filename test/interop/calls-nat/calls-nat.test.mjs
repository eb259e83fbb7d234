// Video calls between two Chromium processes, each behind its own lossy NAT router. See network.mjs.

import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { browserTest, browserTests } from '../../../web/test/browser-test.mjs';
import {
  answersCall,
  callIsOver,
  callStatusIs,
  callUser,
  decodesMedia,
  mediaStats,
  pressesInCall,
  startsCall,
} from '../../../web/test/calls-fixture.mjs';
import { launch, shared, until } from '../../../web/test/fixture.mjs';
import { Server } from '../../../web/test/server.mjs';
import { createInternet, Home, lossPercent, serverAddress, turnPort } from './network.mjs';

const chromium = fileURLToPath(new URL('chromium', import.meta.url));

/** Enough video that lost packets must be recovered: 10 seconds. */
const minFrames = 50;

const udpOnly = { symmetric: true, blocks: 'tcp' };
const tcpOnly = { symmetric: true, blocks: 'udp' };

browserTest('connects directly through NAT that preserves ports', async (fixture, t) => {
  const call = await connect(fixture, t, [new Home(), new Home()]);
  await finish(t, call, ['direct', 'direct']);
});

browserTest('falls back to the relay behind symmetric NAT, over TCP where UDP is blocked', async (fixture, t) => {
  const call = await connect(fixture, t, [new Home(udpOnly), new Home(tcpOnly)]);
  await finish(t, call, ['udp', 'tcp']);
});

browserTest('resumes a relayed call after a network change', async (fixture, t) => {
  const call = await connect(fixture, t, [new Home(udpOnly), new Home(udpOnly)], {
    contacts: false,
  });
  const [ann, bob] = call.people;
  ann.link.wasDown = true;
  ann.home.setAddresses(3);
  const start = Date.now();
  await callStatusIs(bob, 'Reconnecting');
  await callStatusIs(bob, /Connected/);
  t.diagnostic(`reconnected after ${Date.now() - start} ms`);
  await finish(t, call, ['udp', 'udp']);
});

browserTest('relays through coturn', async (fixture, t) => {
  if (spawnSync('turnserver', ['-h']).error)
    return t.skip('coturn is not installed. On Debian: apt-get install coturn');
  const settings = await startCoturn(t);
  const call = await connect(fixture, t, [new Home(udpOnly), new Home(udpOnly)], {
    contacts: false,
    settings,
  });
  await finish(t, call, ['udp', 'udp']);
});

createInternet();
describe(`A video call with ${lossPercent}% packet loss`, () => {
  for (const { name, run } of browserTests) it(name, run);
});

/** connect starts a server and a call between two homes. Only contacts try a direct connection. */
async function connect(
  fixture,
  t,
  homes,
  { contacts = true, settings = [`calls.listen=${serverAddress}:${turnPort}`] } = {},
) {
  fixture.server = await Server.start(...settings);
  const [ann, bob] = [await userAt(fixture, t, 'Ann', homes[0]), await userAt(fixture, t, 'Bob', homes[1])];
  const talk = await fixture.direct(ann, bob);
  if (contacts) {
    await ann.call('Contacts.Save', { user_id: bob.id, first_name: bob.name });
    await bob.call('Contacts.Save', { user_id: ann.id, first_name: ann.name });
  }
  await ann.opens('Bob');
  await startsCall(ann);
  await answersCall(bob);
  await Promise.all([decodesMedia(ann), decodesMedia(bob)]);
  return { people: [ann, bob], talk };
}

async function userAt(fixture, t, name, home) {
  const browser = await launch(chromium, [], { ...process.env, NETNS: home.namespace });
  t.after(() => browser.close());
  shared.full = browser;
  return Object.assign(await callUser(fixture, name), { home });
}

/** finish checks that media keeps flowing, and hangs up. Each path is "direct", or the protocol to the relay. */
async function finish(t, { people, talk }, paths) {
  await Promise.all(
    people.map(async (person, i) => {
      const stats = async () => (await mediaStats(person))[0];
      const before = await stats();
      await until(true, async () => (await stats()).video >= before.video + minFrames);
      await decodesMedia(person);
      await until(paths[i], async () => (await stats()).relayProtocol ?? 'direct');
      const { dropped, forwarded } = person.home.packets();
      assert.ok(dropped > 0, 'the router dropped no packets');
      t.diagnostic(
        `${person.name} decoded ${(await stats()).video} frames; the router dropped ${dropped} of ${dropped + forwarded} packets`,
      );
    }),
  );
  await pressesInCall(people[0], 'Hang up');
  await callIsOver(talk, ...people);
}

/** startCoturn runs coturn until the test ends, and returns the settings that make Kith use it. */
async function startCoturn(t) {
  const dir = await mkdtemp(join(tmpdir(), 'kith-coturn-'));
  const [secret, secretFile] = [randomUUID(), join(dir, 'secret')];
  await writeFile(secretFile, secret, { mode: 0o600 });
  const flags = `-n --no-cli --no-tls --no-dtls --log-file=stdout --userdb=turndb --realm=kith --use-auth-secret
    --static-auth-secret=${secret} --listening-ip=${serverAddress} --listening-port=${turnPort}`;
  const coturn = spawn('turnserver', flags.split(/\s+/), { cwd: dir, stdio: 'ignore' });
  t.after(() => {
    coturn.kill('SIGKILL');
    return rm(dir, { recursive: true });
  });
  return [`calls.turn_urls=turn:${serverAddress}:${turnPort}`, `calls.turn_secret_file=${secretFile}`];
}
