// A terminal chat app with built-in accounts and files. Copy it into a project that has the SDK, and run:
//
//   kith dev --set tenants.demo.accounts=kith    # in another terminal
//   npm install --save-dev typescript @types/node
//   npx tsc --module nodenext --types node chat.mts
//   node chat.mjs http://127.0.0.1:8000 chat-data

import { openAsBlob } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { createInterface } from 'node:readline';
import { displayName, KithAuth, KithClient, type Message, type Timeline } from '@kith/sdk';
import { fileStorage } from '@kith/sdk/node';

const help = 'Type a message, or /chats, /open NUMBER, /to USER_ID, /older, /file PATH, /save SEQ, /retry or /signout.';

const [url = 'http://127.0.0.1:8000', directory = 'chat-data'] = process.argv.slice(2);
const input = createInterface(process.stdin)[Symbol.asyncIterator]();
const showError = (error: Error) => console.log(`Error: ${error.message}`);

async function ask(question: string): Promise<string> {
  console.log(question);
  return (await input.next()).value ?? process.exit();
}

const storage = await fileStorage(directory);
const auth = new KithAuth({ url, storage, installation: { app: 'Example chat' } });
while (!(await auth.currentUser())) {
  const sign_up = (await ask('Create an account? (y/n)')) === 'y';
  const proof = { name: await ask('Username:'), answer: await ask('Password (visible):') };
  const reply = await auth.call('SignIn.Finish', { proof, sign_up }).catch(showError);
  if (reply?.second_factor) {
    const proof = { answer: await ask('Second password (visible):') };
    await auth.call('SignIn.Finish', { proof, ticket: reply.second_factor.ticket }).catch(showError);
  }
}

const kith = await KithClient.open({ url, storage, auth, onError: showError });
console.log(`Your user ID is ${kith.userId}\n${help}`);
kith.status.subscribe((status) => console.log(`(${status})`));
kith.unreadCount.subscribe((count) => count && console.log(`(${count} unread)`));

let opened: { id: number; timeline: Timeline; subscriptions: (() => void)[] } | undefined;

function current() {
  if (!opened) throw new Error('open a chat first');
  return opened;
}

function format({ seq, status, sender, text, content, error }: Message) {
  const body = content.file ? `[file ${content.file.name}]` : text || '[unsupported message]';
  return `${seq ?? status} ${displayName(kith.user(sender).value)}: ${body} ${error?.message ?? ''}`;
}

/** print removes control characters, with which another user could send commands to the terminal. */
const print = (line: string) => console.log(line.replace(/\p{Cc}/gu, ' '));

function openChat(id: number | undefined) {
  if (!id) throw new Error('there is no such chat');
  for (const unsubscribe of opened?.subscriptions ?? []) unsubscribe();
  opened?.timeline.close();
  const timeline = kith.timeline(id);
  let printed = new Set<string>();
  const subscriptions = [
    timeline.messages.subscribe((messages) => {
      const lines = messages.map(format);
      for (const line of lines) if (!printed.has(line)) print(line);
      printed = new Set(lines);
      timeline.markRead();
    }),
    timeline.typing.subscribe((users) => users.length && print(`(typing: ${users.join(', ')})`)),
  ];
  opened = { id, timeline, subscriptions };
}

const commands: Record<string, (argument: string) => unknown> = {
  chats() {
    for (const [i, chat] of kith.chats.value.entries()) print(`${i + 1}. ${chat.title} (${chat.unread} unread)`);
  },
  open: (number) => openChat(kith.chats.value[Number(number) - 1]?.id),
  to: async (user) => openChat(await kith.openDirect(user)),
  older: () => current().timeline.loadOlder(),
  file: async (path) => kith.sendFile(current().id, await openAsBlob(path), { name: basename(path) }),
  async save(number) {
    const [{ id, timeline }, seq] = [current(), Number(number)];
    const ref = timeline.messages.value.find((message) => message.seq === seq)?.content.file?.media?.ref;
    if (!ref) throw new Error('that message has no file');
    const blob = await kith.download({ ref, conversation_id: id, seq });
    await writeFile(`download-${seq}`, Buffer.from(await blob.arrayBuffer()));
    console.log(`Saved download-${seq}`);
  },
  retry: () => Promise.all(kith.outbox.items.value.map((item) => kith.outbox.retry(item.id))),
  signout: () => kith.signOut(),
};

async function run(line: string) {
  const [, name, argument = ''] = /^\/(\w+) *(.*)/.exec(line) ?? [];
  if (!name) await kith.send(current().id, line);
  else if (commands[name]) await commands[name](argument);
  else console.log(help);
}

for await (const line of input) if (line) await run(line).catch(showError);
await kith.close();
