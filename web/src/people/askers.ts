// Who has made a request of any kind during this visit. One that ends without a yes leaves them a stranger.

import { effect, signal } from '@preact/signals';
import { invitations } from '../groups/invitations.ts';
import { requests } from '../store/state.ts';
import { wanting } from './follows.ts';
import { asking } from './pending.ts';

/** askers have the group to which they have invited the person, or 0. */
export const askers = signal<ReadonlyMap<string, number>>(new Map());

effect(() => {
  const now = [
    ...[...asking(), ...wanting.value].map((p) => [p.user_id!, 0] as const), ...requests.value.map((d) => [d.peer!, 0] as const),
    ...invitations.value.map((i) => [i.by!, i.conversation_id!] as const),
  ];
  if (now.some(([user]) => !askers.peek().has(user))) askers.value = new Map([...askers.peek(), ...now]);
});

/** accept lets somebody follow the person. */
export async function accept(user_id: string) {
  await wanting.does('Pages.Accept', { user_id });
  askers.value = new Map([...askers.value].filter(([user]) => user !== user_id));
}
