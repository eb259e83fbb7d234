import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { KithClient, unreadCountByType } from '../../../sdk/typescript/src/index.ts';
import { KithServerClient } from '../../../sdk/typescript/src/server.ts';
import { until } from '../../../web/test/fixture.mjs';
import { Server } from '../../../web/test/server.mjs';
import { blocksIn, defaultAddress, resolvePath, withReader } from '../../docs/fixture.mjs';

async function startServer(t, profile) {
  const server = await Server.startWithDefaults(profile);
  t.after(() => server.stop());
  const key = server.runCommand('key', 'create', 'shop', '--scope=users,read,write,moderate,system');
  return { server, key, address: `127.0.0.1:${server.port}` };
}

test("the manual's recipe generates a Python client that acts as a user", async (t) => {
  const { key, address } = await startServer(t, 'standard');
  const blocks = blocksIn(await readFile(resolvePath('../../docs/sdks.md'), 'utf8'));
  const code = (name) => blocks.find((block) => block.name === name).code.replace(defaultAddress, address);
  await withReader(async (reader) => {
    reader.env.KEY = key;
    await reader.adds('shop.py', code('shop.py'));
    await reader.adds(
      'check.py',
      `from shop import *
from kith_client.api.messages import messages_history, messages_send
from kith_client.models import Content, HistoryRequest, SendRequest, Text

request = SendRequest(conversation_id=group.conversation_id, content=Content(text=Text(text="Hello")))
messages_send.sync(client=client, body=request, kith_user="ann")
page = messages_history.sync(client=client, body=HistoryRequest(conversation_id=group.conversation_id), kith_user="ann")
print(page.events[-1].by, page.events[-1].body.content.text.text)
print(messages_send.sync(client=client, body=SendRequest(conversation_id=group.conversation_id), kith_user="ann").reason)`,
    );
    assert.match(await reader.runs(`${code('python')}python check.py`), /^\d+\nann Hello\nfield_required\n$/m);
  });
});

test('an inbox of 5,000 bookings opens with one call, and needs none for each chat', async (t) => {
  const count = 5000;
  const { server, key, address } = await startServer(t, 'embedded');
  const url = `http://${address}`;
  const backend = new KithServerClient({ url, key });
  await backend.upsertUsers([{ user_id: 'tutor', first_name: 'Mia' }]);
  const numbers = Array(count).keys();
  async function book() {
    for (const i of numbers) {
      const details = { external_id: `booking:${i}`, custom_type: i % 100 ? 'booking' : 'support', metadata: `${i}` };
      const { conversation_id } = await backend.call('Groups.Create', { name: 'Piano', user_ids: ['tutor'], details });
      if (i % 50 === 0) await backend.call('Messages.Send', { conversation_id, content: { text: { text: 'Booked' } } });
    }
  }
  await Promise.all(Array.from({ length: 8 }, book)); // The key's rate limit makes some calls wait and retry.
  await until(count, async () => {
    const pages = await Array.fromAsync(backend.asUser('tutor').pages('Dialogs.List', {}));
    return pages.flatMap((page) => page.dialogs ?? []).length;
  });

  const calls = [];
  class RecordingSocket extends WebSocket {
    send(text) {
      calls.push(...text.split('\n').flatMap((line) => JSON.parse(line).rpc?.method ?? []));
      super.send(text);
    }
  }
  const kith = await KithClient.open({ url, token: server.token('tutor', 'phone'), websocket: RecordingSocket });
  try {
    const started = performance.now();
    const first = await new Promise((resolve) => {
      kith.chats.subscribe((chats) => chats.length && resolve({ chats, calls: [...calls] }));
    });
    t.diagnostic(`the first ${first.chats.length} chats took ${Math.round(performance.now() - started)} ms`);
    assert.deepEqual(first.calls, ['Dialogs.List']);
    assert.ok(first.chats.every((chat) => chat.externalId === `booking:${chat.metadata}` && chat.customType));

    await until(['online', count], () => [kith.status.value, kith.chats.value.length]);
    t.diagnostic(`all chats took ${Math.round(performance.now() - started)} ms and ${calls.length} calls`);
    assert.deepEqual(new Set(calls), new Set(['Dialogs.List', 'Dialogs.Sync']));
    assert.deepEqual(Object.fromEntries(unreadCountByType(kith.chats.value)), { booking: 50, support: 50 });
  } finally {
    await kith.close();
  }
});
