import { computed, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { Sanction } from '@kith/sdk/types';
import { call, connected, type KithError } from '../api/socket.ts';
import { userResource } from './resource.ts';

/** ownSanctions is the first page of the user's sanctions, which starts with the active ones. */
export const ownSanctions = userResource<readonly Sanction[]>({
  key: 'sanctions',
  initial: [],
  events: ['SanctionImposed', 'SanctionLifted', 'AccountLimitChanged'],
  fetcher: async (call) => (await call('Sanctions.List', {})).sanctions ?? [],
  apply: (existing) => existing,
});

/** isLimited is true while the user has an active LIMITED sanction. */
export const isLimited = computed(() => ownSanctions.value.some((s) => s.kind === 'LIMITED' && s.state === 'ACTIVE'));

/**
 * useLimitedIn reports whether a limit keeps the user from writing in a conversation. Only the server knows, so a
 * limited user asks it by sending "not typing", which has the same restriction as a message and shows nothing.
 * It asks again when `lastSeq` changes, because a reply from the peer lifts the restriction.
 */
export function useLimitedIn(conversation_id: number, lastSeq?: number): boolean {
  const refusedIn = useSignal(0);
  const shouldAsk = isLimited.value && connected.value;
  useEffect(() => {
    if (!shouldAsk) return;
    let current = true;
    const answered = (error?: KithError) => {
      if (current && !error?.retryable) refusedIn.value = error?.reason === 'account_limited' ? conversation_id : 0;
    };
    call('Typing.Type', { conversation_id, activity: 'IDLE' }).then(() => answered(), answered);
    return () => {
      current = false;
    };
  }, [shouldAsk, conversation_id, lastSeq]);
  return isLimited.value && refusedIn.value === conversation_id;
}
