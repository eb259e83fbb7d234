// Browsers and Go clients behind one interface. A chat is a conversation ID, or a device's ID for a secret chat.

import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { chatsOf, deviceIs, engine, historyOf } from '../../../web/test/encryption-fixture.mjs';
import { NetworkProxy } from '../../../web/test/proxy.mjs';

/** GoProcess runs test/e2eepeer, which holds all Go devices. */
export class GoProcess {
  #process = spawn(process.env.PEER_BINARY, { stdio: ['pipe', 'pipe', 'inherit'] });
  #waiting = new Map();
  #lastId = 0;

  constructor() {
    createInterface(this.#process.stdout).on('line', (line) => {
      const reply = JSON.parse(line);
      this.#waiting.get(reply.id)(reply);
      this.#waiting.delete(reply.id);
    });
  }

  async ask(request) {
    const id = ++this.#lastId;
    this.#process.stdin.write(`${JSON.stringify({ id, ...request })}\n`);
    const reply = await new Promise((resolve) => this.#waiting.set(id, resolve));
    if (reply.error) throw new Error(`${request.device} ${request.op}: ${reply.error}`);
    return reply;
  }

  stop() {
    this.#process.kill();
  }
}

export class GoDevice {
  static async open(go, user, device, recovery_key) {
    const link = await NetworkProxy.open(user.server.port);
    const token = user.server.token(user.id, device, { exp: Math.floor(Date.now() / 1000) + 86_400 });
    const self = Object.assign(new GoDevice(), { go, user, device, link, token, name: `${user.id}/${device}` });
    const opened = await self.ask('open', { url: link.url, token, recovery_key });
    return Object.assign(self, { address: opened.address, recoveryKey: opened.recovery_key });
  }

  ask(op, request) {
    return this.go.ask({ op, device: this.name, ...request });
  }

  send(chat, text) {
    return this.ask('send', { chat: String(chat), text });
  }

  async messages(chat) {
    const { messages, undecryptable } = await this.ask('messages', { chat: String(chat) });
    return { messages: messages.map(({ seq, text }) => ({ seq, text })), undecryptable };
  }

  async startSecretChat(user) {
    return (await this.ask('start_secret', { user })).chat;
  }

  async secretChatWith(user) {
    return (await this.ask('secret_chats')).chats.find((chat) => chat.peer === user && chat.started)?.chat;
  }

  async close() {
    await this.ask('close');
    await this.link.close();
  }
}

export class BrowserDevice {
  static async open(fixture, user, device, recoveryKey) {
    const person = await fixture.device(user, device);
    person.link.wasDown = true; // The server is killed, so connections fail.
    person.refusals.push(401, 503);
    await deviceIs(person, recoveryKey ? 'locked' : 'ready');
    if (recoveryKey) await engine(person, 'unlock', recoveryKey);
    const token = user.server.token(user.id, device);
    const { address } = await user.server.call(token, 'Keys.Status');
    const fields = { person, user, device, token, address, link: person.link, name: `${user.id}/${device}` };
    return Object.assign(new BrowserDevice(), fields, { recoveryKey: await engine(person, 'recoveryKey') });
  }

  /** send uses the composer, so the message passes through the page's outbox. */
  async send(chat, text) {
    const { page } = this.person;
    if (!page.url().endsWith(`#/c/${chat}`)) {
      await page.evaluate(() => location.assign('#/'));
      await this.person.field.waitFor({ state: 'detached' });
      await page.evaluate((chat) => location.assign(`#/c/${chat}`), chat);
    }
    await this.person.writes(text);
    await this.person.sees(text);
  }

  async messages(chat) {
    const events = await historyOf(this.person, chat);
    return {
      messages: events.flatMap(({ seq, body }) => (body.status ? [] : { seq, text: body.content.text.text })),
      undecryptable: events.filter(({ body }) => body.status && body.status !== 'before_link').length,
    };
  }

  startSecretChat(user) {
    return engine(this.person, 'startSecretChat', user);
  }

  async secretChatWith(user) {
    return (await chatsOf(this.person)).find((chat) => chat.id < 0 && chat.peer === user)?.id;
  }

  async reload() {
    await this.person.page.reload();
  }

  close() {
    return this.person.closesPage();
  }
}
