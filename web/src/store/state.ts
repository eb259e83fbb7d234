// Global client state, held in Preact signals. Only store/sync.ts and the functions in this file write to
// it.

import { computed, signal, type Signal } from '@preact/signals';
import type { PersonItem, ContactName } from '../api/types.gen.ts';
import { dialogsIn, isMuted, isUnread, type Dialog } from './dialog.ts';
import { isEncrypted } from './encrypted.ts';
import { autosave } from './persist.ts';
import { t } from '../i18n/index.ts';
import { keepNewest, empty, type Log } from './log.ts';

/** me is the signed-in user's ID. */
export const me = signal('');

/** dialogs holds the user's dialogs by conversation ID. */
export const dialogs = signal<ReadonlyMap<number, Dialog>>(new Map());
/** chats is the main chat list. It includes the user's own page only after they have posted to it. */
export const chats = computed(() =>
  dialogsIn(dialogs.value.values(), 'chats').filter((d) => d.info?.page_of !== me.value || d.state?.last),
);
export const archived = computed(() => dialogsIn(dialogs.value.values(), 'archive'));
export const tribes = computed(() => dialogsIn(dialogs.value.values(), 'tribes'));
/** requests lists message requests from strangers, excluding chats with no messages. */
export const requests = computed(() => dialogsIn(dialogs.value.values(), 'requests').filter((d) => d.state?.last));

/** unread is the number of unread chats that are not muted. */
export const unread = computed(() => chats.value.filter((d) => isUnread(d) && !isMuted(d)).length);

/** visiting is the public chat that the user is reading without having joined it, if any. */
export const visiting = signal<Dialog | undefined>(undefined);

export const dialog = (conversation: number) =>
  dialogs.value.get(conversation) ?? (visiting.value?.conversation_id === conversation ? visiting.value : undefined);

export function updateDialog(conversation: number, how: (dialog: Dialog) => Dialog) {
  const old = dialogs.value.get(conversation);
  if (!old) return;
  const next = how(old);
  if (next !== old) dialogs.value = new Map(dialogs.value).set(conversation, next);
}

/** Number of messages persisted per conversation. */
const keptMessages = 50;

const logs = new Map<number, Signal<Log>>();
export const allLogs = () => logs.entries();

/** log returns the signal with a conversation's latest cached messages. */
export function log(conversation: number): Signal<Log> {
  let there = logs.get(conversation);
  if (!there) {
    const fresh = (there = signal(empty));
    logs.set(conversation, fresh);
    if (conversation < 0) return fresh; // A secret chat leaves no trace in the cache.
    autosave(`log:${conversation}`, () => {
      const newest = keepNewest(fresh.value, keptMessages);
      // Public chats are stored only after joining, and encrypted chats only by the engine.
      return dialogs.peek().has(conversation) && !isEncrypted(conversation) ? newest : empty;
    });
  }
  return there;
}

/** Person is a user's card: the profile fields that the current user can see. */
export interface Person extends PersonItem {
  user_id: string;
}

const people = new Map<string, Signal<Person>>();
let wanted = new Set<string>();
let ask: (ids: string[]) => void = () => {};

/**
 * Users whose cards have been requested or received since the page loaded. Other cached cards may be
 * stale.
 */
const current = new Set<string>();

/** person returns a user's cached card. If the card is missing or stale, it also schedules a batched fetch. */
export function person(id: string): Person {
  if (!id) return nobody;
  let there = people.get(id);
  if (!there) people.set(id, (there = signal({ user_id: id })));
  if (!current.has(id)) {
    current.add(id);
    if (!wanted.size) setTimeout(askNow);
    wanted.add(id);
  }
  return there.value;
}

/** setPersonLoader sets the function that fetches missing cards. */
export const setPersonLoader = (how: typeof ask) => {
  ask = how;
};

function askNow() {
  const ids = [...wanted];
  wanted = new Set();
  if (ids.length) ask(ids);
}

/** Tracks people.size, so that readers of knownPeople react to new entries. */
const heads = signal(0);

/**
 * updatePeople merges fields into cached cards. Set `kept` for cards loaded from storage, which still need
 * a refetch.
 */
export function updatePeople(known: Iterable<Partial<Person> & { user_id: string }>, kept = false) {
  for (const k of known) {
    if (!kept && 'first_name' in k) current.add(k.user_id);
    const there = people.get(k.user_id);
    if (there) there.value = { ...there.peek(), ...k };
    else people.set(k.user_id, signal(k));
  }
  heads.value = people.size;
}

/**
 * replacePeople stores complete cards, clearing any omitted fields. It skips users with a live
 * subscription.
 */
export const replacePeople = (cards: PersonItem[] = []) =>
  updatePeople(cards.filter((c) => !seen.has(c.user_id!)).map(complete));
/**
 * complete sets a card's omitted fields to undefined. Cards include the username only if the user can be
 * messaged, so otherwise a previously known username is kept.
 */
const complete = (card: PersonItem) =>
  ({ ...empties, ...((card.may_write || card.gone) && { username: undefined }), ...card }) as Person;

/**
 * Users with a live card subscription. Their cards take precedence, because cards from other calls may
 * lack fields that a shared chat makes visible.
 */
const seen = new Set<string>();
export function setWatchedPerson(card: PersonItem) {
  seen.add(card.user_id!);
  updatePeople([complete(card)]);
}
export const unwatchPerson = (id: string) => seen.delete(id);
const empties: PersonItem = {
  first_name: undefined,
  last_name: undefined,
  avatar: undefined,
  bio: undefined,
  presence: undefined,
  contact_name: undefined,
  friend: undefined,
  blocked: undefined,
  may_write: undefined,
  may_invite: undefined,
  gone: undefined,
  gender: undefined,
  phone_number: undefined,
  mark: undefined,
};

export const knownPeople = () => {
  void heads.value;
  return [...people.values()].map((p) => p.value);
};

/** Placeholder author for messages from deleted accounts. */
const nobody: Person = { user_id: '', gone: true };

/** nameOf returns a user's display name, preferring the saved contact name. */
export const nameOf = (p: Person) => whole(p.contact_name) || ownName(p);
/** ownName returns a user's profile name, falling back to their username or ID. */
export const ownName = (p: Person) => (p.gone ? t.deletedAccount : whole(p) || p.username || p.user_id);
const whole = (name?: ContactName) => [name?.first_name, name?.last_name].filter(Boolean).join(' ');
