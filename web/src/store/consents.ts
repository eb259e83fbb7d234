// The server's consent purposes, and whether the user has consented to each.

import type { ConsentItem } from '@kith/sdk/types';
import { computed } from '@preact/signals';
import { userResource, type Action } from './resource.ts';

/** applyAction optimistically applies a pending action to the consents. */
function applyAction(existing: readonly ConsentItem[], { method, request }: Action): readonly ConsentItem[] {
  if (method !== 'Consents.Give' && method !== 'Consents.Withdraw') return existing;
  return existing.map((c) => (c.purpose === request.purpose ? { ...c, given: method === 'Consents.Give' } : c));
}

export const consents = userResource<readonly ConsentItem[]>({
  key: 'consents',
  initial: [],
  apply: applyAction,
  events: ['ConsentGiven', 'ConsentWithdrawn'],
  fetcher: async (call) => (await call('Consents.List', {})).consents ?? [],
});

/**
 * purposes lists the server's consent purposes. It includes "translation" and "transcription" only if
 * those features are available.
 */
export const purposes = computed(() => consents.value.map((c) => c.purpose));
