// Whom the person has saved, and by which names they know them. Nobody else sees these names.

import { computed } from '@preact/signals';
import type { SavedContact } from '../api/types.gen.ts';
import { fetchAllPages, userResource, type Action } from '../store/resource.ts';
import { updatePeople, person } from '../store/state.ts';

/** applyAction is who is saved when the person has done something. */
export function applyAction(contacts: readonly SavedContact[], { method, request }: Action): readonly SavedContact[] {
  if (method !== 'Contacts.Save' && method !== 'Contacts.Remove') return contacts;
  const others = contacts.filter((c) => c.user_id !== request.user_id);
  return method === 'Contacts.Save' ? [...others, request] : others;
}

export const contacts = userResource<readonly SavedContact[]>({
  key: 'contacts',
  first: [],
  after: applyAction,
  events: ['ContactChanged'],
  ask: (call) =>
    fetchAllPages(async (cursor) => {
      const { contacts: items = [], cursor: next } = await call('Contacts.List', { cursor });
      return { items, cursor: next };
    }),
});

const newFor = 7 * 86_400_000;

/** newcomers are the people from the address book who have joined lately. */
export const newcomers = computed(
  () => new Set(contacts.value.filter((c) => c.newcomer && c.at! > Date.now() - newFor).map((c) => c.user_id)),
);

interface ContactName {
  first_name: string;
  last_name: string;
}

/** setContactName gives somebody a name that only the person sees; undefined: the one that they gave themselves. */
export function setContactName(user_id: string, contact_name: ContactName | undefined) {
  const before = person(user_id).contact_name;
  updatePeople([{ user_id, contact_name }]);
  const done = contact_name
    ? contacts.does('Contacts.Save', { user_id, ...contact_name })
    : contacts.does('Contacts.Remove', { user_id });
  done.catch(() => updatePeople([{ user_id, contact_name: before }])); // The page shows the server's sentence.
}
