// A seeded run of encrypted chats between browsers and Go clients, with reloads, dropped connections, server
// kills, and changes of devices and members. The seed fixes the steps, but not their timing.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { encryptDirects, encryptedGroup, useEncryption } from '../../../web/test/encryption-fixture.mjs';
import { Fixture, shared } from '../../../web/test/fixture.mjs';
import { BrowserDevice, GoDevice, GoProcess } from './devices.mjs';

const messageCount = Number(process.env.MESSAGES || 2000);
const seed = process.env.SEED || String(Date.now());

/** A fault follows about one message in this many. */
const messagesPerFault = 10;

/** settleTimeout allows for the backoff of repairs and resends, in ms. Only a failing run waits that long. */
const settleTimeout = 300_000;

let draws = 0;
const random = (below) => createHash('sha256').update(`${seed} ${draws++}`).digest().readUInt32BE() % below;
const pick = (items) => items[random(items.length)];

async function eventually(check) {
  for (const end = Date.now() + settleTimeout; ; await sleep(500)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > end) throw error;
    }
  }
}

class Run {
  fixture = new Fixture();
  go = new GoProcess();
  devices = [];
  /** Each chat has its users, the texts sent so far, and either an `id` or, if it is secret, `ids` by device. */
  chats = [];
  counts = {};
  sent = 0;
  addedDevices = 0;

  async start() {
    const { fixture } = this;
    await useEncryption(fixture, encryptDirects);
    fixture.server.tokenTtl = 86_400;
    const users = [];
    for (const name of ['Ann', 'Bob', 'Cat', 'Dan']) users.push(await fixture.apiUser(name));
    const [ann, bob, cat, dan] = users;
    for (const user of users) await this.addDevice(user, [ann, bob].includes(user), 'main');
    Object.assign(this, { users, ann, bob, cat, dan });
    this.group = { id: await encryptedGroup('Crew', ann, bob, cat, dan), users: [...users], texts: [] };
    this.chats.push(this.group);
    for (const pair of [
      [ann, bob],
      [ann, cat],
      [dan, bob],
    ]) {
      this.chats.push({ id: await fixture.direct(...pair), users: pair, texts: [] });
      await this.addSecretChat(...pair.map((user) => this.mainDevice(user)));
    }
  }

  mainDevice(user) {
    return this.devices.find((device) => device.user === user);
  }

  async addDevice(user, inBrowser, name) {
    const key = this.mainDevice(user)?.recoveryKey;
    this.devices.push(
      await (inBrowser ? BrowserDevice.open(this.fixture, user, name, key) : GoDevice.open(this.go, user, name, key)),
    );
  }

  async addSecretChat(inviter, invitee) {
    const ids = new Map([[inviter, await inviter.startSecretChat(invitee.user.id)]]);
    await eventually(async () =>
      assert.ok(ids.set(invitee, await invitee.secretChatWith(inviter.user.id)).get(invitee)),
    );
    this.chats.push({ ids, texts: [] });
  }

  devicesIn(chat) {
    return chat.ids ? [...chat.ids.keys()] : this.devices.filter((device) => chat.users.includes(device.user));
  }

  async send(chat = random(2) ? this.group : pick(this.chats), device = pick(this.devicesIn(chat))) {
    const text = `message ${++this.sent} from ${device.name}`;
    chat.texts.push(text);
    await device.send(chat.id ?? chat.ids.get(device), text);
  }

  /** check fails unless every device has exactly the messages that it is entitled to. */
  async check(chat) {
    const [witness] = this.devicesIn(chat); // The first device has been there from the start.
    const all = (await witness.messages(chat.id ?? chat.ids.get(witness))).messages;
    assert.deepEqual(all.map((m) => m.text).sort(), chat.texts.toSorted(), `${witness.name} lacks or repeats messages`);
    for (const device of this.devicesIn(chat)) {
      const { messages, undecryptable } = await device.messages(chat.id ?? chat.ids.get(device));
      assert.equal(undecryptable, 0, `${device.name} cannot decrypt messages`);
      if (chat.ids) assert.deepEqual(messages.map((m) => m.text).sort(), chat.texts.toSorted(), device.name);
      else {
        const request = { conversation_id: chat.id, address: device.address };
        const { registered, since = 0 } = await this.fixture.server.call(device.token, 'Encryption.Roster', request);
        const entitled = (list) => list.filter((m) => m.seq > since);
        assert.ok(registered, `${device.name} is not registered`);
        assert.deepEqual(entitled(messages), entitled(all), device.name);
      }
    }
  }

  /** settle restores all connections, and waits until every message has arrived. */
  async settle() {
    for (const { link } of this.devices) link.restore();
    for (const chat of this.chats) await eventually(() => this.check(chat));
  }

  faults = {
    reload: async () => {
      const browser = pick(this.devices.filter((device) => device.reload));
      browser.link.restore();
      await browser.reload();
    },
    disconnect: async () => {
      const { link } = pick(this.devices);
      link.cutAfter(random(4000));
      for (let i = random(6); i >= 0; i--) await this.send();
      link.limit = Infinity;
      link.restore();
    },
    kill: () => this.fixture.server.killAndRestart(),
    device: async () => {
      const user = pick(this.users);
      const extra = this.devices.find((device) => device.user === user && device.device !== 'main');
      if (!extra) return this.#link(user);
      await this.settle(); // A removed device can neither finish sending nor answer repairs.
      await extra.close();
      await user.call('Devices.SignOut', { device_id: extra.device });
      this.devices = this.devices.filter((device) => device !== extra);
    },
    member: () => this.#removeAndRejoin(pick([this.bob, this.dan])),
  };

  async #link(user) {
    await this.addDevice(user, random(2) === 0, `extra-${++this.addedDevices}`);
    const device = this.devices.at(-1);
    if (!device.person) return;
    for (const { id } of this.chats.filter((chat) => chat.users?.includes(user)))
      await device.person.page.locator(`a[href="#/c/${id}"]`).waitFor();
  }

  /** removeAndRejoin checks that a removed member's keys open none of the messages that follow. */
  async #removeAndRejoin(member) {
    const { ann, cat, group } = this;
    const conversation_id = group.id;
    await this.settle();
    await ann.call('Groups.Remove', { conversation_id, user_id: member.id });
    group.users = group.users.filter((user) => user !== member);
    const first = group.texts.length;
    const absent = this.mainDevice(group.users.find((user) => user !== ann && user !== cat));
    absent.link.cut(); // The server keeps the ciphertext until this device is back.
    for (const user of [ann, cat]) await this.send(group, this.mainDevice(user));
    const control = this.mainDevice(cat);
    await eventually(async () => {
      const texts = (await control.messages(conversation_id)).messages.map((m) => m.text);
      const { events } = await cat.call('Messages.History', { conversation_id, limit: 2 });
      assert.deepEqual(texts.slice(-2).sort(), group.texts.slice(first).sort());
      for (const { body } of events.filter((event) => event.type === 'MessageSent')) {
        const probe = { chat: String(conversation_id), ciphertext: body.content.encrypted.ciphertext };
        assert.ok((await control.ask('probe', probe)).decrypted, 'a member cannot decrypt the probe');
        for (const device of this.devices.filter((d) => d.user === member && d.ask))
          assert.ok(!(await device.ask('probe', probe)).decrypted, `${device.name} decrypts after its removal`);
      }
    });
    await this.settle();
    await ann.call('Groups.Unban', { conversation_id, user_id: member.id });
    await member.call('Groups.Join', { conversation_id });
    group.users.push(member);
    await this.settle();
    for (const device of this.devices.filter((d) => d.user === member)) {
      const texts = (await device.messages(conversation_id)).messages.map((m) => m.text);
      assert.ok(!group.texts.slice(first).some((text) => texts.includes(text)), `${device.name} reads what it missed`);
    }
  }

  /** fault picks from a shuffled deck, so that even a short run has every kind. */
  async fault() {
    if (!this.deck?.length)
      this.deck = ['reload', 'reload', 'disconnect', 'disconnect', 'kill', 'device', 'device', 'member'];
    const [name] = this.deck.splice(random(this.deck.length), 1);
    this.counts[name] = (this.counts[name] ?? 0) + 1;
    console.log(`after ${this.sent} messages: ${name}`);
    await this.faults[name]();
  }
}

test(`${messageCount} encrypted messages reach every entitled device, with SEED=${seed}`, async (t) => {
  console.log(`SEED=${seed}`);
  await shared.start({ preferShell: true });
  const run = new Run();
  try {
    await run.start();
    while (run.sent < messageCount) await (random(messagesPerFault) ? run.send() : run.fault());
    await run.settle();
    t.diagnostic(`${run.sent} messages; faults: ${JSON.stringify(run.counts)}`);
  } finally {
    run.go.stop();
    for (const { link, person } of run.devices) if (!person) await link.close();
    await run.fixture.end().finally(() => shared.stop());
  }
});
