// API calls and connection state, from the app's KithClient.

import { codeExpired, codeSignedOut, revokedReasons, type Call, type KithError } from '@kith/sdk';
import { computed } from '@preact/signals';
import { kith } from './client.ts';

export { codeExpired, codeSignedOut, KithError, type Method, type Problem, type Reply, type Request } from '@kith/sdk';
export { toApiError } from './errors.ts';

export const { connected, socket, watchPerson } = kith.state;

/** call invokes an API method over the socket. Screens make many calls, which must not wake an app in the background. */
export const call: Call = (method, request) => kith.call(method, request, { passive: true });

/** codeRestored is the close code for a session that a restore of the server has ended. The server does not send it. */
export const codeRestored = 4599;

/** codeSessionAge is like codeRestored, for a session that an identity provider has not confirmed in time. */
export const codeSessionAge = 4598;

function closeCodeOf({ reason = '', params }: KithError): number {
  if (params?.close_code) return Number(params.close_code);
  if (reason === 'sign_in_required') return params?.cause === 'session_age' ? codeSessionAge : codeRestored;
  return revokedReasons.includes(reason) ? codeSignedOut : codeExpired;
}

/** closeCode says why the session has ended, or is 0 while it lasts. */
export const closeCode = computed(() => (kith.sessionError.value ? closeCodeOf(kith.sessionError.value) : 0));
