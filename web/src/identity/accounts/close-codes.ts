// Maps terminal disconnect codes to the reason shown on the sign-in screen. Codes below 3000 come from the
// SDK; the rest are defined in docs/api.md and gateway/session.

import { codeExpired, codeRestored, codeSessionAge, codeSignedOut } from '../../api/socket.ts';

/**
 * codeRestricted means that the user must meet a requirement, such as accepting the terms, before
 * connecting.
 */
export const codeRestricted = 4503;

/** deletedRoute is the URL fragment of the screen shown after account deletion. */
export const deletedRoute = '#deleted';

export type SignInReason =
  'signedOut' | 'expired' | 'restored' | 'sessionAge' | 'invalid' | 'replaced' | 'exposed' | 'other';

const reasons: Record<number, SignInReason> = {
  1: 'expired',
  101: 'invalid',
  [codeExpired]: 'expired',
  3005: 'expired',
  3500: 'invalid',
  3504: 'replaced',
  4501: 'exposed',
  [codeRestored]: 'restored',
  [codeSessionAge]: 'sessionAge',
  [codeSignedOut]: 'signedOut',
};

/** signInReason returns the reason for a close code, or undefined for code 0, as on a first visit. */
export const signInReason = (code: number): SignInReason | undefined => (code ? (reasons[code] ?? 'other') : undefined);
