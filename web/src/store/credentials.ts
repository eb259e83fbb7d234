// The user's credentials. Every device tracks them so that it can warn about suspicious activity.

import type { ListCredentialsResponse } from '@kith/sdk/types';
import { userResource } from './resource.ts';

export const ownCredentials = userResource<ListCredentialsResponse>({
  key: 'credentials',
  initial: {},
  events: ['CredentialsChanged', 'SignedIn', 'DeviceSignedOut'],
  fetcher: (call) => call('Credentials.List', {}),
  apply: (existing) => existing,
});

/**
 * The route prefix for a newly registered user, followed by their original destination. Keeping this state
 * in the URL preserves it through required steps such as accepting the terms.
 */
export const signUpRoute = '#/welcome';

/** The storage key for the token of the last personal invite link that the sign-in screen showed. */
export const seenInviteKey = 'kith-invite';

/** The route that opens after an account is recovered from the sign-in screen. */
export const reclaimedRoute = '#/taken-back';

/** parseSignInLink parses the URL in a sign-in QR code. `recipient` is set if the device can be linked for encryption. */
export function parseSignInLink(address: string): { ticket: string; recipient?: string } | undefined {
  const [, ticket, recipient] = /#\/settings\/devices\/([\w-]+)(?:\/(age1\w+))?$/.exec(address) ?? [];
  return ticket ? { ticket, recipient } : undefined;
}
