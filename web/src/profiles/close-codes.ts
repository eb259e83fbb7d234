// Why the server has ended the connection for good, by its code: below 3000 are the SDK's own,
// the others are listed in docs/calls.md and in gateway/session.

import { expired, signedOut } from '../api/socket.ts';

/** restricted is the code for people who have to do something first. */
export const restricted = 4503;

/** deleted is the end of the address of the page that follows when somebody has deleted their account. */
export const deleted = '#deleted';

export type Why = 'signedOut' | 'expired' | 'invalid' | 'replaced' | 'exposed' | 'other';

const reasons: Record<number, Why> = {
  1: 'expired',
  101: 'invalid',
  [expired]: 'expired',
  3005: 'expired',
  3500: 'invalid',
  3504: 'replaced',
  4501: 'exposed',
  [signedOut]: 'signedOut',
};

/** whyHere is why somebody is asked to sign in. On a first visit there is no reason. */
export const whyHere = (code: number): Why | undefined => (code ? (reasons[code] ?? 'other') : undefined);
