// The SDK's state, and the lists and names that the screens derive from it.

import type { Person } from '@kith/sdk';
import type { ContactName } from '@kith/sdk/types';
import { computed, signal } from '@preact/signals';
import { kith } from '../api/client.ts';
import { t } from '../i18n/index.ts';
import { dialogsIn, type Dialog } from './dialog.ts';
import { threadDialog } from './threads.ts';

export type { Person };
export const { me, dialogs, log, updateDialog } = kith.state;
export const { person, knownPeople, updatePeople, replacePeople, setWatchedPerson, unwatchPerson } = kith.state.people;

/** chats is the main chat list. It includes the user's own page only after they have posted to it. */
export const chats = computed(() =>
  dialogsIn(dialogs.value.values(), 'chats').filter((d) => d.info?.page_of !== me.value || d.state?.last),
);
export const archived = computed(() => dialogsIn(dialogs.value.values(), 'archive'));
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
