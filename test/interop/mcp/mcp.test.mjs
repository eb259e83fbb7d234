import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Client, StreamableHTTPClientTransport, UnauthorizedError } from '@modelcontextprotocol/client';
import { Server } from '../../../web/test/server.mjs';

const server = await Server.townWithDefaults('dev', []);
after(() => server.stop());
const origin = `http://127.0.0.1:${server.port}`;
const as = (user) => (method, request) => server.call(server.token(user, 'interop'), method, request);
const [ann, bob] = [as('ann'), as('bob')];
await ann('Consents.Give', { purpose: 'agents', version: 1 });

async function eventually(look) {
  for (const deadline = Date.now() + 60_000; Date.now() < deadline; await sleep(500)) {
    const found = await look();
    if (found) return found;
  }
  assert.fail(`timed out: ${look}`);
}

/** ask returns a searchable question from Bob, in a new group with Ann. */
async function ask(word) {
  const { conversation_id } = await bob('Groups.Create', { request_id: word, name: word, join_rule: 'OPEN' });
  await ann('Groups.Join', { request_id: word, conversation_id });
  const content = { text: { text: `Who has seen the ${word}?` } };
  const { seq } = await bob('Messages.Send', { request_id: 'question', conversation_id, content });
  await eventually(async () => (await ann('Search.Within', { conversation_id, filter: { words: word } })).found);
  return { conversation_id, seq };
}

/** approve does what the browser and the web client do with an authorization URL, and returns the agent's callback URL. */
async function approve(url, { conversation_id }) {
  while (!url.includes('#/connect-agent/')) url = (await fetch(url, { redirect: 'manual' })).headers.get('location');
  const { ticket } = await ann('Agents.Describe', { request: url.split('#/connect-agent/')[1] });
  const { redirect_url } = await ann('Agents.Approve', { ticket, conversation_ids: [conversation_id], write: true });
  return new URL(redirect_url);
}

/** checkReply checks what Bob sees in the chat, and what Ann sees in her receipts. */
async function checkReply(question, name, text) {
  const { conversation_id } = question;
  const reply = (await bob('Messages.History', { conversation_id })).events.at(-1);
  assert.deepEqual([reply.by, reply.body.reply_to, reply.body.content.text.text], ['ann', question.seq, text]);
  assert.deepEqual([reply.body.generated.agent, reply.body.generated.provider], [true, name]);
  const [{ agent_id }] = (await ann('Agents.List')).agents;
  const [sent, searched] = await eventually(async () => {
    const { uses } = await ann('Assistants.Usage', { assistant: agent_id });
    return uses.length === 2 && uses.map(({ use }) => use);
  });
  assert.deepEqual([searched.agent_tool, searched.receipt.sources], ['search_messages', [question]]);
  assert.deepEqual([sent.agent_tool, sent.sent], ['send_message', { conversation_id, seq: reply.seq }]);
}

/** memoryProvider keeps the state of the TypeScript client's sign-in in `saved`. */
const memoryProvider = (saved) => ({
  redirectUrl: 'http://127.0.0.1:7777/callback', // Never requested.
  clientMetadata: { client_name: 'TypeScript agent', redirect_uris: ['http://127.0.0.1:7777/callback'] },
  clientInformation: () => saved.client,
  saveClientInformation: (client) => void Object.assign(saved, { client }),
  tokens: () => saved.tokens,
  saveTokens: (tokens) => void Object.assign(saved, { tokens }),
  codeVerifier: () => saved.verifier,
  saveCodeVerifier: (verifier) => void Object.assign(saved, { verifier }),
  discoveryState: () => saved.discovery,
  saveDiscoveryState: (discovery) => void Object.assign(saved, { discovery }),
  redirectToAuthorization: (url) => void Object.assign(saved, { url }),
});

for (const [mode, word, path] of [
  ['legacy', 'albatross', '/mcp'],
  ['auto', 'cormorant', '/mcp/demo'],
]) {
  test(`the TypeScript client signs in, refreshes, finds a message and replies, with ${mode} negotiation`, async () => {
    const question = await ask(word);
    const saved = {};
    const transport = () =>
      new StreamableHTTPClientTransport(new URL(origin + path), { authProvider: memoryProvider(saved) });
    const client = new Client({ name: 'interop', version: '1' }, { versionNegotiation: { mode } });
    await assert.rejects(client.connect(transport()), UnauthorizedError);
    await transport().finishAuth((await approve(saved.url.href, question)).searchParams);
    const first = saved.tokens.refresh_token;
    saved.tokens.access_token = 'expired';
    await client.connect(transport());
    assert.notEqual(saved.tokens.refresh_token, first);

    assert.equal((await client.listTools()).tools.length, 5); // The client now validates results against their schemas.
    const found = await client.callTool({ name: 'search_messages', arguments: { query: word } });
    const [{ chat_id, message_id }] = found.structuredContent.messages;
    await client.callTool({ name: 'send_message', arguments: { chat_id, reply_to: message_id, text: 'At the pier' } });
    await client.close();
    await checkReply(question, 'TypeScript agent', 'At the pier');
  });
}

test('the Python client signs in, finds a message and replies', { timeout: 120_000 }, async (t) => {
  const question = await ask('guillemot');
  const script = fileURLToPath(new URL('agent.py', import.meta.url));
  const address = `http://localhost:${server.port}/mcp`;
  const agent = spawn('python3', [script, address, 'guillemot', 'On the cliff'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  t.after(() => agent.kill());
  const exited = once(agent, 'exit');
  const [url] = await Promise.race([once(createInterface(agent.stdout), 'line'), exited]);
  assert.equal(typeof url, 'string', 'the agent has exited before it signed in');
  assert.ok((await fetch(await approve(url, question))).ok);
  assert.deepEqual(await exited, [0, null]);
  await checkReply(question, 'Python agent', 'On the cliff');
});
