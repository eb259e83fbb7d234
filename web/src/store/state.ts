// The SDK's state, and the lists and names that the screens derive from it.

import { laneOf, makesMessage, type OutboxItem, type Person } from '@kith/sdk';
import type { ContactName } from '@kith/sdk/types';
import { computed, signal } from '@preact/signals';
import { kith } from '../api/client.ts';
import { t } from '../i18n/index.ts';
import { dialogsIn, type Dialog } from './dialog.ts';
import { threadDialog } from './threads.ts';
import { serverNow } from './time.ts';

export type { Person };
export const { me, dialogs, log, updateDialog } = kith.state;
export const { person, knownPeople, updatePeople, replacePeople, setWatchedPerson, unwatchPerson } = kith.state.people;

const acknowledgedTimes = signal<ReadonlyMap<number | undefined, number>>(new Map());

/** noteSent keeps a chat's place in the list between the acknowledgment of a message and its event. */
export function noteSent(item: OutboxItem, reply: unknown): void {
  const { at } = reply as { at?: number };
  if (at && makesMessage(item)) acknowledgedTimes.value = new Map(acknowledgedTimes.value).set(laneOf(item), at);
}

/** sendTimes holds when the user last wrote to each chat, by the server's clock. It includes queued messages. */
export const sendTimes = computed(() => {
  const times = new Map(acknowledgedTimes.value);
  for (const item of kith.outbox.items.value)
    if (makesMessage(item)) times.set(laneOf(item), Math.max(times.get(laneOf(item)) ?? 0, serverNow(item.at)));
  return times;
});

/** chats is the main chat list. It includes the user's own page only after they have posted to it. */
export const chats = computed(() =>
  dialogsIn(dialogs.value.values(), 'chats', sendTimes.value).filter(
    (d) => d.info?.page_of !== me.value || d.state?.last,
  ),
);
export const archived = computed(() => dialogsIn(dialogs.value.values(), 'archive', sendTimes.value));
export const tribes = computed(() => dialogsIn(dialogs.value.values(), 'tribes'));
/** requests lists message requests from strangers, excluding chats with no messages. */
export const requests = computed(() => dialogsIn(dialogs.value.values(), 'requests').filter((d) => d.state?.last));

/** visiting is the public chat that the user is reading without having joined it, if any. */
export const visiting = signal<Dialog | undefined>(undefined);

export const dialog = (conversation: number) =>
  dialogs.value.get(conversation) ??
  (visiting.value?.conversation_id === conversation ? visiting.value : threadDialog(conversation));

/** nameOf returns a user's display name, preferring the saved contact name. */
export const nameOf = (p: Person) => whole(p.contact_name) || ownName(p);
/** ownName returns a user's profile name, falling back to their username or ID. It is '…' until their card loads. */
export const ownName = (p: Person) =>
  p.gone ? t.deletedAccount : whole(p) || p.username || (p.receivedAt ? p.user_id : '…');
const whole = (name?: ContactName) => [name?.first_name, name?.last_name].filter(Boolean).join(' ');
