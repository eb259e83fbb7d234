// Why the server has ended the connection for good, by its code: below 3000 are the SDK's own,
// the others are listed in docs/requests.md and in gateway/session.

import { codeExpired, codeSignedOut } from '../api/socket.ts';

/** codeRestricted is the code for people who have to do something first. */
export const codeRestricted = 4503;

/** deletedRoute is the end of the address of the page that follows when somebody has deleted their account. */
export const deletedRoute = '#deleted';

export type SignInReason = 'signedOut' | 'expired' | 'invalid' | 'replaced' | 'exposed' | 'other';

const reasons: Record<number, SignInReason> = {
  1: 'expired',
  101: 'invalid',
  [codeExpired]: 'expired',
  3005: 'expired',
  3500: 'invalid',
  3504: 'replaced',
  4501: 'exposed',
  [codeSignedOut]: 'signedOut',
};

/** signInReason is why somebody is asked to sign in. On a first visit there is no reason. */
export const signInReason = (code: number): SignInReason | undefined => (code ? (reasons[code] ?? 'other') : undefined);
