// The page's view of the encryption engine. This module is in the initial bundle; the engine loads on demand.

import { signal } from '@preact/signals';
import type { ChatState, DeviceState, EngineApi, Trust } from './engine/api.ts';

export const deviceState = signal<DeviceState>('starting');

/** encryptDirects is true if the tenant encrypts new direct conversations. */
export const encryptDirects = signal(false);

/** chatStates holds the state of each encrypted conversation and secret chat, by ID. */
export const chatStates = signal<ReadonlyMap<number, ChatState>>(new Map());

/** trust holds the status of the identities that this device has pinned, by user ID. */
export const trust = signal<ReadonlyMap<string, Trust>>(new Map());

export const isSecret = (conversation = 0) => conversation < 0;

/** engine calls the engine's methods, in whichever tab it runs. Failures are ApiErrors with a `reason`. */
export const engine = new Proxy({} as EngineApi, {
  get:
    (_, method: keyof EngineApi) =>
    async (...args: unknown[]) =>
      (await import('./client.ts')).invoke(method, args),
});
