// The server's consent purposes, and whether the user has consented to each.

import type { ConsentItem } from '@kith/sdk/types';
import { userResource, type Action } from './resource.ts';

/** applyAction optimistically applies a pending action to the consents. */
function applyAction(there: readonly ConsentItem[], { method, request }: Action): readonly ConsentItem[] {
  if (method !== 'Consents.Give' && method !== 'Consents.Withdraw') return there;
  return there.map((c) => (c.purpose === request.purpose ? { ...c, given: method === 'Consents.Give' } : c));
}

export const consents = userResource<readonly ConsentItem[]>({
  key: 'consents',
  first: [],
  after: applyAction,
  events: ['ConsentGiven', 'ConsentWithdrawn'],
  ask: async (call) => (await call('Consents.List', {})).consents ?? [],
});
