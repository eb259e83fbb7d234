// An agent that streams, and an MCP server.

import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { KithServerClient } from '../../sdk/typescript/src/server.ts';

/** writerOf returns a server key's client that acts as a user. Call it once for each chat. */
export function writerOf({ server, id }, chat) {
  const key = server.runCommand('key', 'create', `agent-${chat}`, '--scope=write');
  return new KithServerClient({ url: `http://127.0.0.1:${server.port}`, key }).asUser(id);
}

/** streamAs streams a text as a user until a reader stops it, and returns the result. */
export function streamAs(user, chat, text) {
  async function* pieces() {
    yield text;
    for (;;) yield await new Promise((resolve) => setTimeout(resolve, 200, ' '));
  }
  return writerOf(user, chat).streamMessage(chat, pieces());
}

/** serveTools starts an MCP server with one tool that is not read-only. It returns its settings and its calls. */
export async function serveTools(t) {
  const calls = [];
  const site = createServer(async (request, response) => {
    if (request.method !== 'POST') return void response.writeHead(405).end();
    const { id, method, params } = await json(request);
    if (id === undefined) return void response.writeHead(202).end();
    if (method === 'tools/call') calls.push(params.arguments);
    const result = {
      initialize: {
        protocolVersion: '2025-06-18',
        capabilities: { tools: {} },
        serverInfo: { name: 'b', version: '1' },
      },
      'tools/list': { tools: [{ name: 'cancel', title: 'Cancel a booking', inputSchema: { type: 'object' } }] },
      'tools/call': { content: [{ type: 'text', text: 'It is canceled' }] },
    }[method];
    const error = result ? undefined : { code: -32601, message: 'unknown method' };
    response.writeHead(200, { 'Content-Type': 'application/json' });
    response.end(JSON.stringify({ jsonrpc: '2.0', id, result, error }));
  });
  await once(site.listen(0, '127.0.0.1'), 'listening');
  t.after(() => site.close());
  const settings = [
    `url=http://127.0.0.1:${site.address().port}`,
    'insecure_http=true',
    'insecure_private_addresses=true',
  ];
  return { calls, settings: settings.map((setting) => `tenants.demo.mcp_servers.bookings.${setting}`) };
}
