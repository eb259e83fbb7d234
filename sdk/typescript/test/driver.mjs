// The driver for the conformance suite. See ../../conformance/README.md.

import { readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';
import { KithAuth, KithClient, KithError, randomId } from '@kith/sdk';
import { fileStorage } from '@kith/sdk/node';
import { createEncryption } from '@kith/sdk/node/encryption';

const print = (line) => process.stdout.write(`${JSON.stringify(line)}\n`);
const mapValues = (map, convert) => Object.fromEntries([...map].map(([key, value]) => [key, convert(value)]));

function formatError(error) {
  if (!(error instanceof KithError)) return { code: 'untyped', message: String(error?.stack ?? error) };
  return { ...error, cause: undefined, name: undefined, retryable: error.retryable, message: error.message };
}

function formatMessage({ id, seq, sender, text, status, error, reactions, receipt }) {
  return { id, seq, sender, text, status, reactions, receipt, error: error && formatError(error) };
}

const formatEncryption = ({ status, chats }) => ({
  device: status.value,
  chats: mapValues(chats.value, ({ block, members = [], newMembers = [] }) => ({
    blocked: block?.reason ?? '',
    members,
    new_members: newMembers,
  })),
});

let kith, encryption, disk, isFull, timelines, users, errors, events, threadList;

const keysContaining = async (text) =>
  [...(await disk.read(''))].filter(([, value]) => JSON.stringify(value).includes(text)).map(([key]) => key);

async function fetchToken(url) {
  // The request can hang after the network is cut.
  const response = await fetch(url, { signal: AbortSignal.timeout(5000) });
  if (response.status !== 200) throw new Error(`status ${response.status}`);
  return response.text();
}

const commands = {
  async open({
    url,
    dir,
    token,
    token_url,
    sign_in,
    clock_offset_ms = 0,
    corrupt,
    user_id,
    stay_connected,
    default_backoff,
    encryption: isEncrypted,
  }) {
    threadList = undefined;
    [isFull, timelines, users, errors, events] = [false, new Map(), new Map(), [], new Set()];
    const { write } = (disk = await fileStorage(dir));
    if (corrupt) await write((await keysContaining(corrupt)).map((key) => [key, '{corrupt']));
    const storage = { ...disk, write: (changes) => (isFull ? Promise.reject(new Error('disk full')) : write(changes)) };
    const auth = sign_in && new KithAuth({ url, storage });
    if (sign_in?.name) await auth.signInWithPassword(sign_in.name, sign_in.password).catch(closeAndThrow);
    encryption = isEncrypted ? createEncryption({ directory: join(dir, 'encryption') }) : undefined;
    kith = await KithClient.open({
      url,
      plugins: encryption && [encryption],
      storage,
      token,
      auth,
      getToken: token_url && (() => fetchToken(token_url)),
      now: () => Date.now() + clock_offset_ms,
      userId: user_id,
      stayConnected: stay_connected,
      backoff: default_backoff ? undefined : { min: 10, max: 200 },
      maxOutbox: 200,
      onError: (error) => errors.push(formatError(error)),
    });
    kith.events.subscribe((event) => events.add(event.type));
  },
  async close() {
    for (const chat of timelines?.keys() ?? []) commands.unwatch({ chat });
    await kith?.close();
    await disk?.close();
    kith = disk = undefined;
  },
  sign_out: () => kith.signOut(),
  reconnect: () => kith.reconnect(),
  set_foreground: ({ foreground = false }) => kith.setForeground(foreground),
  state: () => ({
    user_id: kith.userId,
    status: kith.status.value,
    has_unavailable_chats: kith.hasUnavailableChats.value,
    unread_count: kith.unreadCount.value,
    chats: kith.chats.value.map((c) => ({
      id: c.id,
      title: c.title,
      unread: c.unread,
      last_text: c.lastMessage?.text,
      encrypted: c.encrypted,
    })),
    requests: kith.chats.value.filter((c) => c.isRequest).map((c) => c.id),
    timelines: mapValues(timelines, ({ hasOlder, typing, messages, streams }) => ({
      streams: streams.value.map(({ id, author, text, canStop }) => ({ id, author, text, can_stop: canStop })),
      has_older: hasOlder.value,
      typing: typing.value,
      messages: messages.value.map(formatMessage),
    })),
    outbox: kith.outbox.items.value.map(({ id, error }) => ({ id, status: error ? 'failed' : 'pending', error })),
    online: mapValues(users, (user) => user.online.value),
    threads: threadList?.threads.value,
    errors,
    events: [...events],
    encryption: encryption && formatEncryption(encryption),
  }),
  engine: ({ method, request = {} }) => encryption.engine(method, request),
  open_direct: async ({ user }) => ({ chat: await kith.openDirect(user) }),
  watch({ chat, tail }) {
    const timeline = kith.timeline(chat);
    const report = (messages) => print({ timeline: chat, messages: messages.slice(-tail).map(formatMessage) });
    timelines.set(chat, { ...timeline, unsubscribe: timeline.messages.subscribe(report) });
  },
  unwatch({ chat }) {
    timelines.get(chat).unsubscribe();
    timelines.get(chat).close();
    timelines.delete(chat);
  },
  open_thread: async ({ chat, seq }) => ({ chat: await kith.openThread(chat, seq) }),
  watch_threads({ chat }) {
    threadList = kith.watchThreads(chat);
  },
  follow_thread: ({ chat, seq, following }) => kith.setThreadFollowing(chat, seq, following),
  load_older: ({ chat }) => timelines.get(chat).loadOlder(),
  mark_read: ({ chat }) => timelines.get(chat).markRead(),
  stop_stream: async ({ chat, seq }) => void (await timelines.get(chat).stopStream(seq)),
  send: async ({ chat, text, seq }) => ({ id: await kith.send(chat, text, seq ? { reply: { seq } } : undefined) }),
  send_file: async ({ chat, path }) => ({
    id: await kith.sendFile(chat, await readFile(path), { name: basename(path) }),
  }),
  async download({ chat, seq, path }) {
    const { content } = timelines.get(chat).messages.value.find((message) => message.seq === seq);
    const blob = await kith.download({ ref: content.file.media.ref, conversation_id: chat, seq });
    await writeFile(path, blob.stream());
  },
  edit: async ({ chat, seq, text }) => ({ id: await kith.edit(chat, seq, text) }),
  delete: async ({ chat, seq }) => ({ id: await kith.delete(chat, seq) }),
  react: async ({ chat, seq, emoji }) => ({ id: await kith.react(chat, seq, emoji ?? []) }),
  accept: async ({ chat }) => ({ id: await kith.accept(chat) }),
  decline: async ({ chat }) => ({ id: await kith.decline(chat) }),
  enqueue: async ({ chat, name }) => ({
    id: await kith.outbox.enqueue('Groups.Change', { conversation_id: chat, name }),
  }),
  retry: ({ id }) => kith.outbox.retry(id),
  discard: ({ id }) => kith.outbox.discard(id),
  flush: () => kith.outbox.flush(),
  typing: ({ chat }) => kith.sendTyping(chat),
  watch_user: ({ user }) => void users.set(user, kith.watchUser(user)),
  register_push: ({ token }) => kith.registerPush({ provider: 'FCM', token }),
  async create_group({ name, encrypted }) {
    return { chat: (await kith.call('Groups.Create', { request_id: randomId(), name, encrypted })).conversation_id };
  },
  sign_in_methods: () => kith.call('SignIn.Methods', {}),
  storage_full: ({ full }) => void (isFull = full),
  stored: async ({ text }) => ({ count: (await keysContaining(text)).length }),
};

async function closeAndThrow(error) {
  await commands.close();
  throw error;
}

for await (const line of createInterface(process.stdin)) {
  const command = JSON.parse(line);
  try {
    print({ ok: (await commands[command.op](command)) ?? {} });
  } catch (error) {
    print({ error: formatError(error) });
  }
}
await commands.close();
