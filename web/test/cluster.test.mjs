// Tests that users can keep chatting while a cluster's nodes join, restart and fail.

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from './cluster.mjs';
import { sampleImage } from './samples.mjs';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

const numbered = /\w+ \d+\./g;
const numbersOf = async (name, reader) => (await reader.reads(new RegExp(`(?<=${name} )\\d+(?=\\.)`, 'g'))).map(Number);

/** talk makes two users send numbered messages until `rests` is called. */
function talk(people) {
  let [count, going] = [0, true];
  const writing = (async () => {
    for (; going; await sleep(250), count++) await Promise.all(people.map((p) => p.writes(`${p.name} ${count + 1}.`)));
  })();
  writing.catch(() => {}); // `rests` rethrows the error.
  return {
    /** flows waits until each user has seen a new message from the other. */
    async flows() {
      const next = count + 2;
      await Promise.all(
        people.map((p, i) => until(true, async () => (await numbersOf(people[1 - i].name, p)).at(-1) >= next)),
      );
    },
    /** goesOn waits until each user has sent another message. */
    async goesOn() {
      const next = count + 2;
      await until(true, () => count >= next);
    },
    /** rests stops the users, and returns the number of messages that each has sent. */
    async rests() {
      going = false;
      await writing;
      return count;
    },
  };
}

/**
 * watch records when each message first appears in the page, and any render with duplicate or misordered messages.
 * Gaps are allowed: after a recovery, new messages may arrive just before the missed ones.
 */
function watch() {
  Object.assign(window, { seen: {}, wrong: [] });
  new MutationObserver(() => {
    const last = {};
    for (const [text, name, n] of document.querySelector('[role=log]')?.textContent.matchAll(/(Ann|Bob) (\d+)\./g) ??
      []) {
      if (Number(n) <= last[name] && window.wrong.length < 10) window.wrong.push(`${text} after ${last[name]}`);
      last[name] = Number(n);
      window.seen[text] ??= Date.now();
    }
  }).observe(document.body, { subtree: true, childList: true, characterData: true });
}

/** scrollsBack returns the whole chat, oldest first. After a recovery a page has only the latest messages. */
async function scrollsBack(person) {
  const all = [];
  for (const name of ['Ann', 'Bob'])
    await until(true, async () => (await numbersOf(name, person)).every((n, i, [first]) => n === first + i));
  await until(true, async () => {
    const shown = await person.reads(numbered);
    all.unshift(...shown.slice(0, all.length ? Math.max(0, shown.indexOf(all[0])) : undefined));
    await person.log.evaluate((log) => {
      log.scrollTop = 0;
    });
    return all.includes('Ann 1.') && all.includes('Bob 1.');
  });
  return all;
}

async function sendsImage({ page }) {
  await page.getByRole('button', { name: 'Add', exact: true }).click();
  const [chooser] = await Promise.all([
    page.waitForEvent('filechooser'),
    page.getByRole('menuitem', { name: 'Photo or video' }).click(),
  ]);
  await chooser.setFiles(await sampleImage('dawn'));
  await page.getByRole('dialog').getByRole('button', { name: 'Send', exact: true }).click();
}

const seesImage = ({ log }) =>
  until(true, () => log.locator('img[src^="blob:"]').evaluateAll((all) => all.some((image) => image.naturalWidth > 0)));

browserTest(
  'cluster: two people talk while a server grows to three nodes, is restarted, and loses first its leader and then two nodes',
  async (fixture, t) => {
    const cluster = (fixture.server = await Cluster.start());
    const both = [await fixture.person('Ann'), await fixture.person('Bob')];
    const [ann, bob] = both;
    await fixture.direct(ann, bob);
    await Promise.all([ann.opens('Bob'), bob.opens('Ann')]);
    for (const p of both) p.link.wasDown = true; // Browsers log each connection that a node ends.
    for (const p of both) await p.page.evaluate(watch);
    const chat = talk(both);
    const steps = [];
    const step = async (what, does) => {
      steps.push({ what, began: Date.now() });
      await does();
      await chat.flows();
    };

    await step('growing', () => cluster.grows());
    await step('restarts', async () => {
      for (const node of [...cluster.nodes]) {
        assert.equal(await cluster.ends(node, 'SIGTERM'), 0);
        await cluster.starts(node);
        await cluster.isWhole();
      }
    });
    const leader = await cluster.leader();
    await step('the leader is killed', () => cluster.ends(leader, 'SIGKILL'));
    await cluster.starts(leader);
    await cluster.isWhole();
    // Only the leader is sure to have every acknowledged write. Recovering from another node could lose the latest
    // writes.
    const last = await cluster.leader();
    await step('two are lost', async () => {
      ann.link.silence(); // Ann misses the reply to a stored message, so her page resends it after the recovery.
      await chat.goesOn();
      await Promise.all(cluster.nodes.filter((node) => node !== last).map((node) => cluster.ends(node, 'SIGKILL')));
      ann.link.cut();
      ann.link.restore();
      await until(false, async () => (await cluster.ready()).includes(last));
      await cluster.ends(last, 'SIGTERM');
      await cluster.recovers(last);
      await cluster.starts(last);
    });

    const count = await chat.rests();
    const written = (p) => Array.from({ length: count }, (_, i) => `${p.name} ${i + 1}.`);
    await Promise.all([ann.sees(written(bob).at(-1)), bob.sees(written(ann).at(-1))]);
    const [anns, bobs] = await Promise.all(both.map(scrollsBack));
    for (const p of both)
      assert.deepEqual(
        anns.filter((text) => text.startsWith(p.name)),
        written(p),
      );
    assert.deepEqual(bobs, anns);
    const pages = await Promise.all(
      both.map((p) => p.page.evaluate(() => ({ seen: window.seen, wrong: window.wrong }))),
    );
    assert.deepEqual(
      pages.map((p) => p.wrong),
      [[], []],
      'a screen had a message twice or out of order',
    );

    const ways = anns.map((text) => pages.map((p) => p.seen[text]).sort());
    const slowest = (i) =>
      Math.max(
        0,
        ...ways
          .filter(([sent]) => sent >= steps[i].began && !(sent >= steps[i + 1]?.began))
          .map(([sent, came]) => came - sent),
      );
    t.diagnostic(
      `${anns.length} messages. The slowest: ${steps.map(({ what }, i) => `${what} ${slowest(i)} ms`).join(', ')}.`,
    );
  },
);

browserTest(
  'cluster: people on different nodes see each other and their pictures, and the console sees a node go',
  async (fixture) => {
    const cluster = (fixture.server = await Cluster.start());
    await cluster.grows();
    const [ann, bob] = await Promise.all(
      ['Ann', 'Bob'].map((name, i) => Object.assign(fixture, { server: cluster.nodes[i + 1] }).person(name)),
    ).finally(() => {
      fixture.server = cluster;
    });
    await fixture.direct(ann, bob);
    await Promise.all([ann.opens('Bob'), bob.opens('Ann')]);
    const online = bob.page.getByRole('region', { name: 'Ann' }).getByText('online');
    await online.waitFor();
    await sendsImage(ann);
    await seesImage(bob);
    await ann.closesPage();
    await cluster.ends(cluster.nodes[1], 'SIGKILL');
    await online.waitFor({ state: 'detached' });

    const page = await bob.context.browser().newPage();
    await page.goto(cluster.nodes[0].runCommand('console'));
    await page.getByRole('link', { name: 'Cannot reach node-2' }).click();
    await page.getByRole('row', { name: /node-2 down for/ }).waitFor();
    await page.getByText('One more voter failure would make the cluster unavailable.').waitFor();
    await fixture.screenshot({ page }, 'console-cluster');
    await page.close();
  },
);

/**
 * watchSockets runs in a page, and lists the close codes of the sockets that the server closes in `dropped`. The page
 * itself closes a socket whose request stalls, as it can during an election on a busy machine.
 */
function watchSockets() {
  const { send, close } = WebSocket.prototype;
  const closedByPage = new WeakSet();
  const note = ({ target, code }) => closedByPage.has(target) || globalThis.dropped.push(code);
  globalThis.dropped = [];
  WebSocket.prototype.send = function (frame) {
    this.addEventListener('close', note);
    send.call(this, frame);
  };
  WebSocket.prototype.close = function (...reason) {
    if (this.readyState === WebSocket.OPEN) closedByPage.add(this);
    close.apply(this, reason);
  };
}

browserTest('gateways: killing the leader disconnects nobody', async (fixture) => {
  const cluster = (fixture.server = await Cluster.start());
  await cluster.grows();
  await cluster.addGateway();
  const both = [await fixture.person('Ann'), await fixture.person('Bob')];
  const [ann, bob] = both;
  await fixture.direct(ann, bob);
  await Promise.all([ann.opens('Bob'), bob.opens('Ann')]);
  await sendsImage(ann);
  await seesImage(bob);
  for (const p of both) await p.page.evaluate(watchSockets);
  await Promise.all(both.map((p) => p.writes(`${p.name} before`)));
  await Promise.all([ann.sees('Bob before'), bob.sees('Ann before')]);

  const leader = await cluster.leader();
  for (const p of both) p.refusals.push(502, 503, 504); // An HTTP request fails if its node is killed while it answers.
  await cluster.ends(leader, 'SIGKILL');
  await Promise.all(both.map((p) => p.writes(`${p.name} is still here`)));
  await Promise.all([ann.sees('Bob is still here'), bob.sees('Ann is still here')]);
  for (const p of both) assert.deepEqual(await p.page.evaluate(() => globalThis.dropped), []);

  const page = await bob.context.browser().newPage();
  await page.goto((await cluster.leader()).runCommand('console'));
  await page.getByRole('link', { name: 'Cluster', exact: true }).click();
  await page.getByRole('row', { name: /gateway-1 ready 2 of / }).waitFor();
  await page.close();
});
