// A model that speaks the OpenAI API and says what a test tells it to, piece by piece.

import { createServer } from 'node:http';
import { until } from './fixture.mjs';

export class FakeModel {
  static async start() {
    const model = new FakeModel();
    model.server = createServer((request, reply) => void model.#hear(request, reply));
    await new Promise((resolve) => model.server.listen(0, '127.0.0.1', resolve));
    model.url = `http://127.0.0.1:${model.server.address().port}/v1`;
    return model;
  }

  #asked = [];

  async #hear(request, reply) {
    const parts = [];
    for await (const part of request) parts.push(part);
    reply.writeHead(200, { 'Content-Type': 'text/event-stream' });
    this.#asked.push(new Answer(JSON.parse(Buffer.concat(parts)), reply));
  }

  /** asked waits for the next question. */
  async asked() {
    await until(true, () => this.#asked.length > 0);
    return this.#asked.shift();
  }

  async stop() {
    this.server.closeAllConnections();
    await new Promise((resolve) => this.server.close(resolve));
  }
}

class Answer {
  #reply;
  #alive;

  constructor({ messages }, reply) {
    this.shown = messages.map((m) => m.content).join('\n'); // All that has left the server.
    this.#reply = reply;
    this.#alive = setInterval(() => this.says(' '), 5000); // A test on a busy machine must not look like a silent model.
    this.closed = new Promise((resolve) => reply.on('close', resolve)).then(() => clearInterval(this.#alive));
  }

  /** source is the number by which the message with some words is cited. */
  source(words) {
    return JSON.parse(this.shown.split('\n').find((line) => line.startsWith('{"source"') && line.includes(words)))
      .source;
  }

  says(content) {
    this.#chunk({ delta: { content }, finish_reason: null });
  }

  /** shows says something, and enough behind it that the reviewer does not hold it back. */
  shows(text) {
    this.says(`${text} ${'· '.repeat(130)}`);
  }

  ends(text = '') {
    clearInterval(this.#alive);
    this.says(text);
    this.#chunk({ delta: {}, finish_reason: 'stop' });
    this.#reply.end('data: [DONE]\n\n');
  }

  #chunk(choice) {
    this.#reply.write(
      `data: ${JSON.stringify({ id: 'a', object: 'chat.completion.chunk', choices: [{ index: 0, ...choice }] })}\n\n`,
    );
  }
}
