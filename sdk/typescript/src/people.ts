// A cache of user cards.

import { signal, type Signal } from '@preact/signals-core';
import type { Call } from './methods.ts';
import type { Timers } from './timers.ts';
import type { PersonItem } from './types.ts';

/** Person is a user's card: the profile fields that the current user can see. */
export interface Person extends PersonItem {
  user_id: string;
  /** When this device received the card, in Unix ms. */
  receivedAt?: number;
}

/** The number of cards per People.Get request. */
const batchSize = 50;

/** How long the chat list uses a stored card without fetching it again, in ms. */
const maxCardAge = 24 * 3_600_000;

/** Placeholder author for messages from deleted accounts. */
const deletedUser: Person = { user_id: '', gone: true };

const emptyCard: PersonItem = {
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
  custom_fields: undefined,
};

/**
 * complete sets a card's omitted fields to undefined. Cards include the username only if the user can be
 * messaged, so otherwise a previously known username is kept.
 */
const complete = (card: PersonItem) =>
  ({
    ...emptyCard,
    ...((card.may_write || card.gone) && { username: undefined }),
    ...card,
    receivedAt: Date.now(),
  }) as Person;

export type People = ReturnType<typeof createPeople>;

export function createPeople(timers: Timers, call: Call) {
  const people = new Map<string, Signal<Person>>();
  let wanted = new Set<string>();

  /**
   * Users whose cards have been requested or received since the client started. Other cached cards may be
   * stale.
   */
  const current = new Set<string>();

  /** person returns a user's cached card. If the card is missing or stale, it also schedules a batched fetch. */
  function person(id: string): Person {
    if (!id) return deletedUser;
    let card = people.get(id);
    if (!card) people.set(id, (card = signal({ user_id: id })));
    if (!current.has(id)) {
      current.add(id);
      if (!wanted.size) timers.after(0, fetchWanted);
      wanted.add(id);
    }
    return card.value;
  }

  /** recentPerson is like person, but does not refetch a card that was stored recently. */
  function recentPerson(id: string): Person {
    const card = people.get(id)?.value;
    return card?.receivedAt && Date.now() - card.receivedAt < maxCardAge ? card : person(id);
  }

  function fetchWanted() {
    const ids = [...wanted];
    wanted = new Set();
    void fetchProfiles(ids);
  }

  /** Tracks people.size, so that readers of knownPeople react to new entries. */
  const count = signal(0);

  /**
   * updatePeople merges fields into cached cards. Set `stale` for cards loaded from storage, which still need
   * a refetch.
   */
  function updatePeople(updates: Iterable<Partial<Person> & { user_id: string }>, stale = false) {
    for (const update of updates) {
      if (!stale && 'first_name' in update) current.add(update.user_id);
      const card = people.get(update.user_id);
      if (card) card.value = { ...card.peek(), ...update };
      else people.set(update.user_id, signal(update));
    }
    count.value = people.size;
  }

  /**
   * replacePeople stores complete cards, clearing any omitted fields. It skips users with a live
   * subscription.
   */
  const replacePeople = (cards: PersonItem[] = []) =>
    updatePeople(cards.filter((c) => !watched.has(c.user_id!)).map(complete));

  /**
   * Users with a live card subscription. Their cards take precedence, because cards from other calls may
   * lack fields that a shared chat makes visible.
   */
  const watched = new Set<string>();
  function setWatchedPerson(card: PersonItem) {
    watched.add(card.user_id!);
    updatePeople([complete(card)]);
  }
  const unwatchPerson = (id: string) => watched.delete(id);

  const knownPeople = () => {
    void count.value;
    return [...people.values()].map((p) => p.value);
  };

  /** IDs of users whose cards failed to load. They are retried on reconnect. */
  const failed: string[] = [];

  /** fetchProfiles refetches users' cards. Passing a shared conversation may grant access to more fields. */
  async function fetchProfiles(ids: readonly string[], conversation_id?: number) {
    for (let i = 0; i < ids.length; i += batchSize) {
      const some = ids.slice(i, i + batchSize);
      try {
        const { people: cards = [], partial } = await call('People.Get', { user_ids: some, conversation_id });
        replacePeople(cards);
        if (partial) failed.push(...some.filter((id) => !cards.some((card) => card.user_id === id)));
      } catch {
        failed.push(...some);
      }
    }
  }

  const retryFailed = () => fetchProfiles(failed.splice(0));

  return {
    person,
    recentPerson,
    knownPeople,
    updatePeople,
    replacePeople,
    setWatchedPerson,
    unwatchPerson,
    fetchProfiles,
    retryFailed,
  };
}
