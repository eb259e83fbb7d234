// Creates bots for browser tests, and calls the Bot API as them.

import assert from 'node:assert/strict';
import { until } from './fixture.mjs';

/** createBot creates a bot that a user owns. `settings` is a BotSettings. The username must be unique on the server. */
export async function createBot(server, ownerId, username, settings) {
  const request = { username, settings: { name: username, ...settings } };
  const { bot, token } = await server.call(server.token(ownerId, 'another'), 'BotTokens.CreateBot', request);
  return new Bot(server, token, bot.bot_id);
}

export class Bot {
  #offset = 0;

  /** `id` is the bot's user ID in the native API. */
  constructor(server, token, id) {
    Object.assign(this, { server, token, id });
  }

  /** call returns a method's result, or throws its error. */
  call(method, params = {}) {
    return this.#post(method, new Blob([JSON.stringify(params)], { type: 'application/json' }));
  }

  /** upload is like call, for parameters that are files, strings or numbers. */
  upload(method, params) {
    const form = new FormData();
    for (const [name, value] of Object.entries(params)) form.set(name, value);
    return this.#post(method, form);
  }

  async #post(method, body) {
    const url = `http://127.0.0.1:${this.server.port}/bot${this.token}/${method}`;
    const response = await fetch(url, { method: 'POST', body });
    const { ok, result, description } = await response.json();
    assert.ok(ok, `${method}: ${description}`);
    return result;
  }

  /** next waits for an update of a kind, such as "message", and returns its body. It discards earlier updates. */
  async next(kind) {
    let update;
    await until(true, async () => {
      [update] = await this.call('getUpdates', { offset: this.#offset, limit: 1, timeout: 1 });
      if (update) this.#offset = update.update_id + 1;
      return Boolean(update?.[kind]);
    });
    return update[kind];
  }
}
