// Helpers for all test cases, in Node and in browsers: users, their devices, and an unreliable network.

import { afterEach, JSONClient, ProtobufClient, transport } from '#environment';
import * as assert from './assert.mjs';
import { decodeCard, decodeEvent, decodeReply, encodeRequest } from './schema.mjs';
import { controlRequest } from './control.mjs';

export { controlRequest };

// waitTimeout is how long a test waits for something that should happen, in ms.
const waitTimeout = 40_000;

const utf8 = {
  encode: (o) => new TextEncoder().encode(JSON.stringify(o)),
  decode: (b) => JSON.parse(new TextDecoder().decode(b)),
};

// dialects are the encodings that a device can use: the protocol and its payloads.
export const dialects = [
  {
    name: 'json',
    Client: JSONClient,
    payload: 'json',
    about: (o) => o,
    request: (_, o) => o,
    reply: (_, d) => d,
    event: (d) => d,
    card: (d) => d,
  },
  {
    name: 'protobuf with json',
    Client: ProtobufClient,
    payload: 'json',
    about: utf8.encode,
    request: (_, o) => utf8.encode(o),
    reply: (_, d) => utf8.decode(d),
    event: utf8.decode,
    card: utf8.decode,
  },
  {
    name: 'protobuf',
    Client: ProtobufClient,
    payload: 'proto',
    about: utf8.encode,
    request: encodeRequest,
    reply: decodeReply,
    event: decodeEvent,
    card: decodeCard,
  },
];

// people returns new users, on the shared server or on another one.
export async function people(tenant, names, at = undefined) {
  const { users } = await controlRequest('users', { tenant, names });
  const endpoint = at ?? (await controlRequest('link'));
  return users.map((id) => new Person(id, tenant, endpoint));
}

export class Person {
  constructor(id, tenant, endpoint) {
    Object.assign(this, { id, tenant, endpoint, own: `u:${id}` });
  }

  async token(device, life = 0) {
    const { token } = await controlRequest('token', {
      server: this.endpoint.server,
      tenant: this.tenant,
      user: this.id,
      device,
      life,
    });
    return token;
  }

  // post calls a method over HTTP.
  async post(method, req = {}) {
    const resp = await fetch(`${this.endpoint.http}/v1/${method}`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', Authorization: `Bearer ${await this.token('fetch')}` },
      body: JSON.stringify(req),
    });
    const reply = await resp.json();
    assert.ok(resp.ok, `${this.id}: ${method} ${JSON.stringify(req)}: ${JSON.stringify(reply)}`);
    return reply;
  }

  async direct(other) {
    // Otherwise the other user would have to accept a message request.
    await other.post('Directs.Open', { user_id: this.id });
    return (await this.post('Directs.Open', { user_id: other.id })).conversation_id;
  }

  async group(settings, ...members) {
    const { conversation_id } = await this.post('Groups.Create', {
      request_id: 'g',
      name: 'a group',
      join_rule: 'OPEN',
      ...settings,
    });
    for (const m of members) await m.post('Groups.Join', { conversation_id });
    return conversation_id;
  }

  async say(conversation_id, text) {
    return (await this.post('Messages.Send', { conversation_id, content: { text: { text } } })).seq;
  }

  // history reads everything that the person may read, page by page, oldest first.
  async history(conversation_id) {
    const all = [];
    for (let after = 0; ; after = all.at(-1).seq) {
      const page = await this.post('Messages.History', { conversation_id, after, limit: 100 });
      all.push(...(page.events ?? []));
      if (!page.more_after) return all;
    }
  }

  // device creates a client. It is not connected yet.
  async device(name, dialect, options = {}) {
    const token = options.getToken ? {} : { token: await this.token(name) };
    return new Device(this, name, dialect, { ...token, ...options });
  }
}

// devices holds the current test's devices. The tests of a file run one at a time.
let devices = [];

afterEach(() => {
  const all = devices;
  devices = [];
  for (const d of all) d.client.disconnect();
  for (const d of all) if (d.wrong) throw d.wrong;
});

// A Device is an unmodified client with everything that it has received. It checks each
// publication when it arrives: every event of a log must arrive once and in order, and
// only a Hole may stand for missing ones.
export class Device {
  constructor(owner, name, dialect, { websocket, ...options }) {
    Object.assign(this, {
      owner,
      name,
      dialect,
      channels: new Map(),
      signals: [],
      connects: 0,
      ends: [],
      errors: [],
      waiting: new Set(),
    });
    this.client = new dialect.Client(websocket ?? owner.endpoint.websocket, {
      ...transport,
      minReconnectDelay: 50,
      maxReconnectDelay: 500,
      data: dialect.about({ model: 'Test 1', os: 'none', app: 'kith', payload: dialect.payload }),
      ...options,
    });
    devices.push(this);
    this.#listen();
    this.client.connect();
  }

  // #listener returns a function that registers for events of a client or a
  // subscription.
  #listener(source) {
    return (name, take) =>
      source.on(name, (ctx) => {
        try {
          take(ctx);
        } catch (err) {
          this.wrong ??= err;
        }
        for (const w of [...this.waiting]) w();
      });
  }

  #listen() {
    const on = this.#listener(this.client);
    on('connected', () => {
      this.connects++;
    });
    on('connecting', (ctx) => {
      if (ctx.code !== 0) this.ends.push(ctx);
    });
    on('disconnected', (ctx) => {
      this.ends.push(ctx);
      this.lost = ctx;
    });
    on('error', (ctx) => {
      this.errors.push(ctx.error);
    });
    on('message', (ctx) => {
      this.signals.push(this.dialect.event(ctx.data));
    });
    this.#follow(on);
  }

  // #follow registers for the channels of a client, or for the one channel of a
  // subscription.
  #follow(on) {
    on('subscribed', (ctx) => this.#subscribed(ctx));
    on('unsubscribed', (ctx) => this.#unsubscribed(ctx));
    on('publication', (ctx) => this.#heard(ctx));
  }

  // watch subscribes to a conversation, as is necessary for a large one.
  watch(conversation) {
    const sub = this.client.newSubscription(`c:${conversation}`);
    this.#follow(this.#listener(sub));
    sub.subscribe();
    return sub;
  }

  // follow subscribes to a user's profile. It returns the list of received profile cards, oldest first.
  follow(person) {
    const cards = [];
    const sub = this.client.newSubscription(`p:${person.id}`);
    const on = this.#listener(sub);
    on('subscribed', (ctx) => {
      cards.push(this.dialect.card(ctx.data));
    });
    on('publication', (ctx) => {
      cards.push(this.dialect.card(ctx.data));
    });
    sub.subscribe();
    return cards;
  }

  #subscribed({ channel, positioned, recoverable, wasRecovering, recovered, streamPosition }) {
    assert.ok(positioned && recoverable && streamPosition?.epoch, `${channel} is not recoverable`);
    const c = this.channels.get(channel) ?? { events: [], stands: [] };
    this.channels.set(channel, c);
    if (recovered) assert.equal(streamPosition.offset, c.last, `${channel} was recovered elsewhere`);
    Object.assign(c, { last: streamPosition.offset, open: true });
    c.stands.push({ wasRecovering, recovered, ...streamPosition });
  }

  // #unsubscribed records that a subscription has ended or was refused.
  #unsubscribed({ channel, code, reason }) {
    const c = this.channels.get(channel) ?? { events: [], stands: [] };
    this.channels.set(channel, c);
    Object.assign(c, { open: false, end: { code, reason } });
  }

  #heard({ channel, offset, data }) {
    const c = this.channels.get(channel);
    assert.ok(c?.open, `${channel} has a publication and was not subscribed to`);
    const e = this.dialect.event(data);
    const from = e.type === 'Hole' ? e.body.from : e.seq;
    assert.equal(e.seq, offset, `${channel} has an event at another offset`);
    assert.equal(from, c.last + 1, `${channel} has ${JSON.stringify(e)} after ${c.last}`);
    c.last = offset;
    c.events.push(e);
  }

  // until waits until `is` returns true. `want` describes the condition in the timeout error.
  until(want, is) {
    return new Promise((resolve, reject) => {
      const late = setTimeout(
        () => done(reject, new Error(`${this}: not within ${waitTimeout} ms: ${want}; ${this.#state()}`)),
        waitTimeout,
      );
      const look = () => {
        if (this.wrong) return done(reject, this.wrong);
        const found = is();
        if (found) done(resolve, found);
      };
      const done = (how, value) => {
        clearTimeout(late);
        this.waiting.delete(look);
        how(value);
      };
      this.waiting.add(look);
      look();
    });
  }

  toString() {
    return `${this.owner.id}'s ${this.name} (${this.dialect.name})`;
  }

  #state() {
    const at = [...this.channels].map(([name, c]) => `${name} at ${c.last}`);
    return JSON.stringify({ connects: this.connects, ends: this.ends, errors: this.errors, at });
  }

  connected(times = 1) {
    return this.until(`connected ${times} times`, () => {
      if (this.lost) throw new Error(`${this}: ${JSON.stringify(this.lost)}`);
      return this.connects >= times && this.channels.get(this.owner.own)?.stands.length >= times;
    });
  }

  endsWith(code) {
    return this.until(`ended with ${code}`, () => this.ends.find((e) => e.code === code));
  }

  gaveUp() {
    return this.until('gave up', () => this.lost);
  }

  reaches(log, seq) {
    return this.until(`${log} heard up to ${seq}`, () => this.channels.get(log)?.last >= seq);
  }

  hears(log, what, is) {
    return this.until(`${log}: ${what}`, () => this.channels.get(log)?.events.find(is));
  }

  // opened waits until a channel was subscribed the given number of times.
  opened(log, times = 1) {
    return this.until(`${log} subscribed ${times} times`, () => {
      const c = this.channels.get(log);
      return c?.open && c.stands.length >= times && c;
    });
  }

  closed(log) {
    return this.until(`${log} unsubscribed`, () => this.channels.get(log)?.open === false && this.channels.get(log));
  }

  // signalled waits for a signal, which is an event that is not stored in a log.
  signalled(what, is) {
    return this.until(`the signal ${what}`, () => this.signals.find(is));
  }

  messages(conversation) {
    return (this.channels.get(`c:${conversation}`)?.events ?? []).filter((e) => e.type === 'MessageSent');
  }

  // call calls a method by RPC.
  async call(method, req = {}) {
    const { data } = await this.client.rpc(method, this.dialect.request(method, req));
    return this.dialect.reply(method, data);
  }

  // insist retries a call until the server replies, even across reconnects.
  async insist(method, req) {
    for (;;) {
      try {
        await this.client.ready(waitTimeout);
        return await this.call(method, req);
      } catch (err) {
        // Codes below 100 come from the client itself: the connection has ended.
        if (err.code >= 100) throw err;
        await new Promise((go) => setTimeout(go)); // The client notices the end a moment later.
      }
    }
  }
}

export const text = (words) => ({ text: { text: words } });
export const isText = (words) => (e) => e.body?.content?.text?.text === words;
export const textsOf = (events) => events.map((e) => e.body.content?.text?.text ?? e.type).join(' ');
export const isAbout = (type, person) => (e) => e.type === type && e.body.user_id === person.id;
