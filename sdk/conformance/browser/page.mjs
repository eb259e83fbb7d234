// The driver's commands that run in the page. Files cross to and from driver.mjs as arrays of bytes.

import { createEncryption } from '../../typescript/src/encryption.ts';
import { KithClient, KithError } from '../../typescript/src/index.ts';
import { indexedDbStorage } from '../../typescript/src/indexeddb.ts';

const encryption = createEncryption();
const timelines = new Map();
let kith;

const formatMessage = ({ id, seq, sender, text, status, reactions }) => ({ id, seq, sender, text, status, reactions });
const formatTimeline = ([chat, { messages }]) => [chat, { messages: messages.value.map(formatMessage) }];

const commands = {
  async open({ url, token }) {
    kith = await KithClient.open({
      url,
      token,
      storage: indexedDbStorage(),
      plugins: [encryption],
      backoff: { min: 10, max: 200 },
      onError: (error) => console.error(error.message),
    });
  },
  close: () => kith.close(),
  state: () => ({
    status: kith.status.value,
    chats: kith.chats.value.map(({ id, lastMessage }) => ({ id, last_text: lastMessage?.text })),
    timelines: Object.fromEntries([...timelines].map(formatTimeline)),
    outbox: kith.outbox.items.value.map(({ id, error }) => ({ id, status: error ? 'failed' : 'pending' })),
    encryption: { device: encryption.status.value },
  }),
  async engine({ method, request }) {
    if (method === 'RecoveryKey') return { recovery_key: await encryption.recoveryKey() };
    if (method === 'Safety') return { number: (await encryption.safety(request.user_id)).number };
    if (method === 'StartSecretChat') return { conversation_id: await encryption.startSecretChat(request.user_id) };
    throw new Error(`unknown engine method ${method}`);
  },
  watch: ({ chat }) => void timelines.set(chat, kith.timeline(chat)),
  send: async ({ chat, text }) => ({ id: await kith.send(chat, text) }),
  edit: async ({ chat, seq, text }) => ({ id: await kith.edit(chat, seq, text) }),
  react: async ({ chat, seq, emoji }) => ({ id: await kith.react(chat, seq, emoji) }),
  send_file: async ({ chat, name, bytes }) => ({ id: await kith.sendFile(chat, Uint8Array.from(bytes), { name }) }),
  async download({ chat, seq }) {
    const { content } = timelines.get(chat).messages.value.find((message) => message.seq === seq);
    const blob = await kith.download({ ref: content.file.media.ref, conversation_id: chat, seq });
    return { bytes: [...(await blob.bytes())] };
  },
};

globalThis.run = async (command) => {
  try {
    return { ok: (await commands[command.op](command)) ?? {} };
  } catch (error) {
    const code = error instanceof KithError ? error.code : 'untyped';
    return { error: { code, reason: error.reason, message: error.message } };
  }
};
