// The page's view of the encryption engine. This module is in the initial bundle; the engine loads on demand.

import { signal } from '@preact/signals';
import { ApiError } from '../api/socket.ts';
import { t } from '../i18n/index.ts';
import type { ChatState, DeviceState, EngineApi, Trust } from './engine/api.ts';

export const deviceState = signal<DeviceState>('starting');

/** encryptDirects is true if the tenant encrypts new direct conversations. */
export const encryptDirects = signal(false);

/** chatStates holds the state of each encrypted conversation and secret chat, by ID. */
export const chatStates = signal<ReadonlyMap<number, ChatState>>(new Map());

/** trust holds the status of the identities that this device has pinned, by user ID. */
export const trust = signal<ReadonlyMap<string, Trust>>(new Map());

export const isSecret = (conversation = 0) => conversation < 0;

/** isSupported is false outside a secure context, where Web Crypto and Web Locks are missing. */
export const isSupported = () => Boolean(globalThis.navigator?.locks && globalThis.indexedDB);

export async function invoke(method: string, args: unknown[]): Promise<unknown> {
  if (!isSupported()) {
    const reason = 'encryption_unavailable';
    throw Object.assign(new ApiError('denied', (await import('./errors.ts')).errorText(reason)!), { reason });
  }
  const client = await import('./client.ts').catch(() => {
    throw new ApiError('lost', t.offline);
  });
  return client.invoke(method, args);
}

/** engine calls the engine's methods, in whichever tab it runs. Failures are ApiErrors with a `reason`. */
export const engine = new Proxy({} as EngineApi, {
  get:
    (_, method: keyof EngineApi) =>
    (...args: unknown[]) =>
      invoke(method, args),
});
