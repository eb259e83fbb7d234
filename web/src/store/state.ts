// What is on the screen, in signals: views read them and are drawn again when they change.
// Only store/sync.ts and the functions here write them.

import { computed, signal, type Signal } from '@preact/signals';
import type { PersonItem, ContactName } from '../api/types.gen.ts';
import { dialogsIn, isMuted, type Dialog } from './dialog.ts';
import { autosave } from './persist.ts';
import { t } from '../i18n/index.ts';
import { keepNewest, empty, type Log } from './log.ts';

/** me is the user id of the person on this page. */
export const me = signal('');

/** dialogs are the conversations that they are in, by number. */
export const dialogs = signal<ReadonlyMap<number, Dialog>>(new Map());
/** The person's own page is among them from when they have written something there. */
export const chats = computed(() =>
  dialogsIn(dialogs.value.values(), 'chats').filter((d) => d.info?.page_of !== me.value || d.state?.last),
);
export const archived = computed(() => dialogsIn(dialogs.value.values(), 'archive'));
export const tribes = computed(() => dialogsIn(dialogs.value.values(), 'tribes'));
/** requests are those of strangers who have written, not of those who have only opened a chat. */
export const requests = computed(() => dialogsIn(dialogs.value.values(), 'requests').filter((d) => d.state?.last));

/** unread counts the chats with something new; muted ones do not count. */
export const unread = computed(
  () => chats.value.filter((d) => (d.state?.unread || d.settings?.unread_mark) && !isMuted(d)).length,
);

export const dialog = (conversation: number) => dialogs.value.get(conversation);

export function updateDialog(conversation: number, how: (dialog: Dialog) => Dialog) {
  const old = dialogs.value.get(conversation);
  if (!old) return;
  const next = how(old);
  if (next !== old) dialogs.value = new Map(dialogs.value).set(conversation, next);
}

/** keptMessages of each conversation stay on the device. */
const keptMessages = 50;

const logs = new Map<number, Signal<Log>>();
export const allLogs = () => logs.values();

/** log is the newest part of a conversation, as far as this device has it. */
export function log(conversation: number): Signal<Log> {
  let there = logs.get(conversation);
  if (!there) {
    const fresh = (there = signal(empty));
    logs.set(conversation, fresh);
    autosave(`log:${conversation}`, () => keepNewest(fresh.value, keptMessages));
  }
  return there;
}

/** A Person is what the person on this page may know of another: their card. */
export interface Person extends PersonItem {
  user_id: string;
}

const people = new Map<string, Signal<Person>>();
let wanted = new Set<string>();
let ask: (ids: string[]) => void = () => {};

/** current are the people of whom the server has spoken during this visit. What is kept of others may be old. */
const current = new Set<string>();

/** person is somebody by user id. Who is not known yet, or only from an earlier visit, is asked for, together with others. */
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

/** setPersonLoader is who finds out about people. */
export const setPersonLoader = (how: typeof ask) => {
  ask = how;
};

function askNow() {
  const ids = [...wanted];
  wanted = new Set();
  if (ids.length) ask(ids);
}

/** heads is how many people are known. */
const heads = signal(0);

/** updatePeople writes down what the server says about people. */
export function updatePeople(known: Iterable<Partial<Person> & { user_id: string }>, kept = false) {
  for (const k of known) {
    if (!kept && 'first_name' in k) current.add(k.user_id);
    const there = people.get(k.user_id);
    if (there) there.value = { ...there.peek(), ...k };
    else people.set(k.user_id, signal(k));
  }
  heads.value = people.size;
}

/** replacePeople writes down whole cards: what they leave out is gone. */
export const replacePeople = (cards: PersonItem[] = []) =>
  updatePeople(cards.filter((c) => !seen.has(c.user_id!)).map(complete));
/** Only those who may write to somebody get their username with each card. Others keep the one by which they have found them. */
const complete = (card: PersonItem) =>
  ({ ...empties, ...((card.may_write || card.gone) && { username: undefined }), ...card }) as Person;

/** seen are the people whose latest card the server sends by itself. Others may say less: they do not know where the two meet. */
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

/** nobody is who has written what has no author any more. */
const nobody: Person = { user_id: '', gone: true };

/** nameOf is what the person on this page calls somebody: by the name that they gave them, if they did. */
export const nameOf = (p: Person) => whole(p.contact_name) || ownName(p);
/** ownName is what somebody calls themselves. */
export const ownName = (p: Person) => (p.gone ? t.deletedAccount : whole(p) || p.username || p.user_id);
const whole = (name?: ContactName) => [name?.first_name, name?.last_name].filter(Boolean).join(' ');
