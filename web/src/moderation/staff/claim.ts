// Loads a case for review. Staff hold a claim on it while it is on screen and they are active.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { call, type KithError } from '../../api/socket.ts';
import type { QueuedCase } from '@kith/sdk/types';
import { fetchCase, type LoadedCase } from '../cases/api.ts';
import { me } from '../../store/state.ts';
import { serverNow } from '../../store/time.ts';
import { useQuery } from '../../store/queries.ts';
import { usePolling } from '../../store/query.ts';

/** Input renews a claim that is older than this, in ms. A claim lasts 15 minutes, and each renewal is audited. */
const renewAfter = 5 * 60_000;
const inputEvents = ['keydown', 'pointerdown', 'wheel'];

let lastClaim: Promise<unknown> = Promise.resolve();

/** sendClaim keeps claims and releases in order when the reviewer moves quickly between cases. */
function sendClaim(case_id: number, release = false) {
  const sent = lastClaim.then(() => call('Cases.Claim', { case_id, release }));
  lastClaim = sent.catch(() => {});
  return sent;
}

/** The end of the user's latest claim on each case. A queue shows when a claim ends, but not who holds it. */
const ownClaims = new Map<number, number | undefined>();

export const isClaimedByOther = ({ id, claimed_until = 0 }: Pick<QueuedCase, 'id' | 'claimed_until'>) =>
  claimed_until > serverNow() && claimed_until !== ownClaims.get(id!);

/** useClaimedCase returns a case and keeps it up to date. `loaded` is null after a permanent `error`. */
export function useClaimedCase(id: number) {
  const claimedAt = useRef(0);
  const error = useSignal<KithError | undefined>(undefined);
  const [loaded, reload] = useQuery<LoadedCase>(
    async (last) => {
      try {
        if (!claimedAt.current) {
          await sendClaim(id);
          claimedAt.current = serverNow();
        }
        const next = await fetchCase(id, true);
        if (next.case.assignee === me.value) ownClaims.set(id, next.case.claimed_until);
        return next;
      } catch (e) {
        if (last && (e as KithError).reason === 'case_claim_required') return last; // Idle: the next input renews the claim.
        error.value = e as KithError;
        throw e;
      }
    },
    (event) => event.type === 'ReportsChanged',
  );
  const claim = () => {
    claimedAt.current = 0;
    void reload();
  };
  usePolling(reload, Boolean(loaded.value));
  useEffect(() => {
    const unmounted = new AbortController();
    const options = { capture: true, passive: true, signal: unmounted.signal };
    const renew = () => claimedAt.current && serverNow() - claimedAt.current > renewAfter && claim();
    const release = () => void sendClaim(id, true);
    for (const type of inputEvents) addEventListener(type, renew, options);
    addEventListener('pagehide', release, options);
    return () => {
      unmounted.abort();
      release();
    };
  }, []);
  return { loaded: loaded.value, error: error.value, reload, claim };
}
