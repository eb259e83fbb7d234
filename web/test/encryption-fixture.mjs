// Helpers for tests of end-to-end encryption, which the shared server has turned off.

import { inTime, until } from './fixture.mjs';
import { Server } from './server.mjs';

export const encryptionSettings = [
  'tenants.demo.policy.end_to_end_encryption=true',
  'tenants.demo.policy.revoke_window_direct=unlimited',
];

export const encryptDirects = 'tenants.demo.policy.encrypt_directs=true';

/** useEncryption gives a test its own server with encryption turned on. Call it before adding users. */
export async function useEncryption(fixture, ...settings) {
  fixture.server = await Server.start(...encryptionSettings, ...settings);
}

const engineName = ({ id, device }) => `kith/demo/${id}/encryption/${device}`;

/** engine calls a method of a user's encryption engine, as another tab would. It throws the failure's reason. */
export async function engine(person, method, ...args) {
  const result = person.page.evaluate(
    ([name, method, args]) =>
      new Promise((resolve) => {
        const channel = new BroadcastChannel(name);
        const invocation = { type: 'invoke', id: crypto.randomUUID(), method, args };
        channel.onmessage = ({ data }) => {
          if (data.type === 'started') channel.postMessage(invocation);
          if (data.type !== 'result' || data.id !== invocation.id) return;
          channel.close();
          resolve(data);
        };
        channel.postMessage(invocation);
      }),
    [engineName(person), method, args],
  );
  const { value, failure } = await inTime(result, `${person.name}'s engine.${method}`);
  if (failure) throw new Error(failure.reason || failure.code);
  return value;
}

/** deviceIs waits until a device has a state, such as `ready` or `locked`. */
export const deviceIs = (person, state) => until(state, async () => (await engine(person, 'snapshot')).device);

/** evictStores deletes a device's encryption databases, and waits for a new worker. The old one fails all reads. */
export const evictStores = ({ page }) =>
  Promise.all([
    page.waitForEvent('worker'),
    page.evaluate(async () => {
      const stores = (await indexedDB.databases()).filter(({ name }) => name.includes('encryption'));
      for (const { name } of stores) indexedDB.deleteDatabase(name);
    }),
  ]);

/** chatsOf returns the states of a device's encrypted conversations and secret chats. */
export const chatsOf = async (person) => (await engine(person, 'snapshot')).chats.flatMap(([, state]) => state ?? []);

/** historyOf returns all messages that a device has stored for a chat. */
export async function historyOf(person, conversation_id) {
  const all = [];
  for (let more = true; more;) {
    const request = { conversation_id, after: all.at(-1)?.seq ?? 0, limit: 200 };
    const page = await engine(person, 'call', 'Messages.History', request);
    all.push(...page.events);
    more = page.more_after;
  }
  return all;
}

/** textsOf returns each message's text, or its status in parentheses. */
export const textsOf = async (person, conversation) =>
  (await historyOf(person, conversation)).map(
    ({ body }) => body.content?.text?.text ?? `(${body.status ?? 'deleted'})`,
  );

/** linksDevice signs a user in on another browser, and unlocks it with the recovery key. */
export async function linksDevice(fixture, person, name) {
  const device = await fixture.device(person, name);
  await deviceIs(device, 'locked');
  await engine(device, 'unlock', await engine(person, 'recoveryKey'));
  return device;
}

/** encryptedGroup creates an encrypted group. The first user is its owner. */
export async function encryptedGroup(name, owner, ...members) {
  const request = { request_id: name, name, join_rule: 'OPEN', encrypted: true };
  const { conversation_id } = await owner.call('Groups.Create', request);
  for (const member of members) await member.call('Groups.Join', { conversation_id });
  for (const person of [owner, ...members]) await person.isIn(conversation_id);
  return conversation_id;
}
