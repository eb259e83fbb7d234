// The user's saved contacts and their private names.

import { computed } from '@preact/signals';
import type { SavedContact } from '@kith/sdk/types';
import { fetchAllPages, userResource, type Action } from '../../store/resource.ts';
import { updatePeople, person } from '../../store/state.ts';
import { serverNow } from '../../store/time.ts';

/** applyAction optimistically applies a pending action to the contacts. */
export function applyAction(contacts: readonly SavedContact[], { method, request }: Action): readonly SavedContact[] {
  if (method !== 'Contacts.Save' && method !== 'Contacts.Remove') return contacts;
  const others = contacts.filter((c) => c.user_id !== request.user_id);
  return method === 'Contacts.Save' ? [...others, request] : others;
}

export const contacts = userResource<readonly SavedContact[]>({
  key: 'contacts',
  initial: [],
  apply: applyAction,
  events: ['ContactChanged'],
  fetcher: (call) =>
    fetchAllPages(async (cursor) => {
      const { contacts: items = [], cursor: next } = await call('Contacts.List', { cursor });
      return { items, cursor: next };
    }),
});

const newFor = 7 * 86_400_000;

/** The IDs of imported contacts who joined in the last 7 days. */
export const newcomers = computed(
  () => new Set(contacts.value.filter((c) => c.newcomer && c.at! > serverNow() - newFor).map((c) => c.user_id)),
);

interface ContactName {
  first_name: string;
  last_name: string;
}

/** setContactName saves a contact under a private name. Passing undefined removes the contact. */
export function setContactName(user_id: string, contact_name: ContactName | undefined) {
  const before = person(user_id).contact_name;
  updatePeople([{ user_id, contact_name }]);
  const done = contact_name
    ? contacts.mutate('Contacts.Save', { user_id, ...contact_name })
    : contacts.mutate('Contacts.Remove', { user_id });
  done.catch(() => updatePeople([{ user_id, contact_name: before }])); // The outbox reports the error.
}
