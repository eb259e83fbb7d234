// The page's view of the encryption engine. This module is in the initial bundle; the engine loads on demand.

import { createState, engineProxy, isEncryptionSupported } from '@kith/sdk/encryption/state';
import { KithError } from '../api/socket.ts';
import { t } from '../i18n/index.ts';
import { engineCalls } from './slots.ts';

export const state = createState();
export const { deviceState, encryptDirects, chatStates, trust } = state;

export const isSecret = (conversation = 0) => conversation < 0;

/** isRefused reports whether the server denies encrypting a chat that must be encrypted. */
export const isRefused = (conversation = 0) => chatStates.value.get(conversation)?.block?.reason === 'not_encrypted';

/** isEncryptionAvailable reports whether this client has the engine, and the browser can run it. */
export const isEncryptionAvailable = (): boolean => engineCalls.isFilled && isEncryptionSupported();

export async function invoke(method: string, args: unknown[]): Promise<unknown> {
  if (!isEncryptionAvailable())
    throw new KithError('denied', t.encryptionUnavailable, { reason: 'encryption_unavailable' });
  return engineCalls.first(method, args);
}

/** engine calls the engine's methods, in whichever tab it runs. Failures are ApiErrors with a `reason`. */
export const engine = engineProxy(invoke);
