// The page's view of the encryption engine. This module is in the initial bundle; the engine loads on demand.

import { createState, engineProxy, isEncryptionSupported } from '@kith/sdk/encryption/state';
import { KithError } from '../api/socket.ts';
import { t } from '../i18n/index.ts';

export const state = createState();
export const { deviceState, encryptDirects, chatStates, trust } = state;

export const isSecret = (conversation = 0) => conversation < 0;

/** isRefused reports whether the server denies encrypting a chat that must be encrypted. */
export const isRefused = (conversation = 0) => chatStates.value.get(conversation)?.block?.reason === 'not_encrypted';

export async function invoke(method: string, args: unknown[]): Promise<unknown> {
  if (!isEncryptionSupported()) {
    const reason = 'encryption_unavailable';
    throw Object.assign(new KithError('denied', (await import('../e2ee/encryption/errors.ts')).errorText(reason)!), {
      reason,
    });
  }
  const client = await import('../e2ee/encryption/client.ts').catch(() => {
    throw new KithError('offline', t.offline);
  });
  return client.invoke(method, args);
}

/** engine calls the engine's methods, in whichever tab it runs. Failures are ApiErrors with a `reason`. */
export const engine = engineProxy(invoke);
