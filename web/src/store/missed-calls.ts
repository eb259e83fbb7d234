import type { CallRecord } from '@kith/sdk/types';
import { isMissedCall, type Dialog } from './dialog.ts';
import { me, person } from './state.ts';

/** missedCallFrom reports whether the user missed a call. A blocked user's group call does not ring, so it is not missed. */
export const missedCallFrom = (d: Dialog, caller = '', record?: CallRecord): boolean =>
  isMissedCall(record) && caller !== me.value && (Boolean(d.peer) || !person(caller).blocked);
