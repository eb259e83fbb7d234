// Solves the ALTCHA challenge that SignIn.SendCode returns when too many codes were not redeemed.

import { solveChallenge } from 'altcha-lib';
import { deriveKey } from 'altcha-lib/algorithms/web/pbkdf2';
import { KithError } from '../../api/socket.ts';
import { strings } from './strings.ts';

/** solveProofOfWork returns the payload for a challenge. It needs no worker, because Web Crypto runs off the main thread. */
export async function solveProofOfWork(json: string): Promise<string> {
  if (!crypto.subtle) throw new KithError('unsupported', strings.needsHttps);
  const challenge = JSON.parse(json);
  const solution = await solveChallenge({ challenge, deriveKey });
  if (!solution) throw new KithError('expired', '');
  return btoa(JSON.stringify({ challenge, solution }));
}
