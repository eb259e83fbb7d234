// The reference server's own program listens on all addresses, so this test serves its tools on loopback.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Server } from '../../../web/test/server.mjs';

const packages = `${process.env.MCP_PACKAGES}/node_modules/@modelcontextprotocol`;
const everything = await import(`${packages}/server-everything/dist/server/index.js`);
const { StreamableHTTPServerTransport } = await import(`${packages}/sdk/dist/esm/server/streamableHttp.js`);

async function serveTools() {
  const sessions = new Map();
  const site = createServer(async (request, response) => {
    let transport = sessions.get(request.headers['mcp-session-id']);
    if (!transport) {
      const onsessioninitialized = (id) => sessions.set(id, transport);
      transport = new StreamableHTTPServerTransport({ sessionIdGenerator: randomUUID, onsessioninitialized });
      await everything.createServer().server.connect(transport);
    }
    await transport.handleRequest(request, response);
  });
  await once(site.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${site.address().port}/mcp`;
}

describe('the reference MCP server', { timeout: 120_000 }, () => {
  let server, token, chat;
  const call = (method, body) => server.call(token, method, { conversation_id: chat, ...body });
  const ask = async (text) => (await call('Messages.Send', { content: { text: { text } } })).seq;

  async function answerTo(question) {
    while ((await call('Assistants.OpenAnswers')).answers?.length) await sleep(100);
    const { seq, body } = (await call('Messages.History')).events.find((event) => event.body?.reply_to === question);
    return { text: body.content.text.text, calls: (await call('Assistants.Receipt', { seq })).tool_calls };
  }

  before(async () => {
    const settings = [`url=${await serveTools()}`, 'insecure_http=true', 'insecure_private_addresses=true'];
    const section = 'tenants.demo.mcp_servers.everything.';
    server = await Server.townWithDefaults(
      'dev',
      settings.map((setting) => section + setting),
    );
    token = server.token('ann', 'interop');
    await server.call(token, 'Consents.Give', { purpose: 'assistants', version: 1 });
    chat = (await server.call(token, 'Directs.Open', { user_id: 'assistant~echo' })).conversation_id;
  });
  after(() => server?.stop());

  it('runs a read-only tool at once', async () => {
    const { text, calls } = await answerTo(await ask('get-sum {"a": 19, "b": 23}'));
    assert.match(text, /\b42\b/);
    assert.partialDeepStrictEqual(calls, [{ tool: 'get-sum', arguments: '{"a":19,"b":23}', state: 'DONE' }]);
  });

  it('runs another tool after the user confirms it', async () => {
    const question = await ask('toggle-simulated-logging');
    while ((await call('Assistants.OpenAnswers')).answers[0].tool_calls?.[0].state !== 'WAITING') await sleep(100);
    await call('Assistants.Confirm', { question, call: 1, allow: true });
    const { text, calls } = await answerTo(question);
    assert.match(text, /Started/);
    assert.equal(calls[0].state, 'DONE');
  });
});
