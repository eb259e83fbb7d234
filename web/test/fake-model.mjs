// A fake model that implements the OpenAI API. The test supplies each chunk of the answer.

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

  /** While true, the model refuses every request. */
  isDown = false;

  async #hear(request, reply) {
    const parts = [];
    for await (const part of request) parts.push(part);
    if (this.isDown) return void reply.writeHead(400).end();
    if (request.method === 'GET') {
      const models = { object: 'list', data: [{ id: 'fake', object: 'model' }] };
      return void reply.writeHead(200, { 'Content-Type': 'application/json' }).end(JSON.stringify(models));
    }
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
  #tools;

  constructor({ messages, tools = [] }, reply) {
    this.#tools = tools.map((tool) => tool.function.name);
    this.shown = messages.map((m) => m.content).join('\n'); // All text that the server sent to the model.
    this.#reply = reply;
    this.#alive = setInterval(() => this.says(' '), 5000); // Prevents the server's idle timeout on a busy machine.
    this.closed = new Promise((resolve) => reply.on('close', resolve)).then(() => clearInterval(this.#alive));
  }

  /** source returns the citation number of the message that contains `words`. */
  source(words) {
    return JSON.parse(this.shown.split('\n').find((line) => line.startsWith('{"source"') && line.includes(words)))
      .source;
  }

  says(content) {
    this.#chunk({ delta: { content }, finish_reason: null });
  }

  /** shows streams a text, followed by enough padding that the server's content review releases the text. */
  shows(text) {
    this.says(`${text} ${'· '.repeat(130)}`);
  }

  ends(text = '') {
    clearInterval(this.#alive);
    this.says(text);
    this.#chunk({ delta: {}, finish_reason: 'stop' });
    this.#reply.end('data: [DONE]\n\n');
  }

  /** calls ends the response with a call of the offered tool whose name contains `tool`. */
  calls(tool, args) {
    clearInterval(this.#alive);
    const call = { name: this.#tools.find((name) => name.includes(tool)), arguments: JSON.stringify(args) };
    const delta = { tool_calls: [{ index: 0, id: 'call', type: 'function', function: call }] };
    this.#chunk({ delta, finish_reason: 'tool_calls' });
    this.#reply.end('data: [DONE]\n\n');
  }

  #chunk(choice) {
    this.#reply.write(
      `data: ${JSON.stringify({ id: 'a', object: 'chat.completion.chunk', choices: [{ index: 0, ...choice }] })}\n\n`,
    );
  }
}
