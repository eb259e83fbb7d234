// Puts the native engine between a client and its connection.

import type { KithClient } from '../client.ts';
import { staysOnDevice } from '../encrypted-calls.ts';
import { withEpoch, withoutLocalTargets } from '../epoch.ts';
import type { KithError } from '../errors.ts';
import type { Method } from '../methods.ts';
import { httpMethods } from '../tables.gen.ts';
import type { Event } from '../types.ts';
import { createUploads, download, type Ask } from './attachments.ts';
import { applyChatUpdate, applyDeviceStatus, markLeft, type State } from './chats.ts';
import type { ChatEvent, Output } from './exchange.ts';
import { Host, toError } from './host.ts';
import { storeName, type Runtime } from './runtime.ts';
import { runTransfer } from './transfers.ts';

/** chatOf returns the ID of a chat's channel, or 0 for any other. */
const chatOf = (channel = '') => (channel.startsWith('c:') ? Number(channel.slice(2)) : 0);

/** With these reasons, the client opens, so that it can sign out. It sends nothing, and applies no event. */
const unreadableReasons: unknown[] = ['wrong_store_key', 'store_corrupt'];

/** Attached is a running engine. After `close`, the client's calls fail, so that none bypasses the engine. */
export interface Attached {
  ask: Ask;
  close(): Promise<void>;
}

export async function attach(kith: KithClient, runtime: Runtime, state: State): Promise<Attached> {
  const { core } = kith;
  const { hooks, sync } = core;
  const { event: onEvent, signal: onSignal } = sync.listener;

  let isRetryScheduled = false;

  /** retryBlocked applies the app's backoff. Without one, the outbox retries at its own interval. */
  function retryBlocked() {
    if (!core.backoff || isRetryScheduled) return;
    isRetryScheduled = true;
    core.timers.after(core.backoff.max, () => {
      isRetryScheduled = false;
      core.outbox.resumeBlocked();
    });
  }

  const ask: Ask = async (method, request) => {
    const { body = {}, error, pass } = await (await opened).request(method, request);
    if (error?.code === 'blocked') retryBlocked();
    if (error) throw await core.toError({ ...error, detail: toError(error).message });
    return pass ? undefined : body;
  };

  async function route(method: Method, request: object, send = () => kith.callServer(method, request as never)) {
    const isPrivate = () => staysOnDevice(method, request, core.encrypted.has);
    const wasPrivate = isPrivate(); // The user may allow plaintext while the request waits for the engine.
    const response = await ask(method, withEpoch(method, withoutLocalTargets(request), kith.epoch));
    if (!response && (wasPrivate || isPrivate()))
      throw await core.toError({
        code: 'denied',
        reason: 'encryption_refused',
        detail: 'the chat is shown as encrypted',
      });
    if (method === 'Dialogs.Sync') markLeft(state, response ?? {});
    // The events that arrive before a reply must be applied before it.
    return response ?? send().finally(async () => (await opened).idle());
  }

  function applyEvent({ conversation_id: chat = 0, event, signal }: ChatEvent) {
    if (signal) onSignal(chat ? ({ ...event, channel: `c:${chat}` } as Event) : event);
    else if (chat < 0)
      sync.applyDecrypted(chat, event); // Its dialog follows in a `chat` output.
    else onEvent(chat ? `c:${chat}` : '', event);
  }

  function onOutput(output: Output) {
    if (output.event) applyEvent(output.event);
    if (output.state) applyDeviceStatus(core, state, output.state);
    if (output.chat) applyChatUpdate(core, state, output.chat);
    if (output.error) core.onError(toError(output.error));
  }

  async function open(): Promise<Host> {
    const key = await runtime.storeKey();
    const host = await Host.start(runtime, storeName(kith.tenant, kith.userId), false, {
      now: core.now,
      call: (method, body) => kith.callServer(method as Method, body as never),
      transfer: (transfer, files, signal) =>
        runTransfer(kith, transfer, files, { signal, onProgress: transfer.upload ? reportProgress : () => {} }),
      readSource,
      onOutput,
      onError: core.onError,
    });
    try {
      await host.open(kith.userId, key);
      return host;
    } catch (error) {
      await host.close();
      throw error;
    }
  }

  const { upload, readSource, reportProgress } = createUploads(core, ask);
  hooks.native = { upload };
  hooks.fileEncryption = { download: (ref, signal) => download(ask, ref, signal) };
  hooks.onEncryptedEvent = undefined;
  hooks.onMissedEvents = undefined;
  hooks.route = (method, request, send) =>
    httpMethods[method] === false ? undefined : route(method, request, send as () => Promise<never>);
  const opened = open();
  const host = await opened.catch((error: KithError) => {
    if (!unreadableReasons.includes(error.reason)) throw error;
    core.onError(error);
  });
  sync.listener.event = (channel, event) => host?.send({ event: { conversation_id: chatOf(channel), event } });
  sync.listener.signal = (event) =>
    host?.send({ event: { conversation_id: chatOf(event.channel), event, signal: true } });
  const unsubscribe = core.connection.connected.subscribe((connected) => host?.send({ connected }));
  return {
    ask,
    async close() {
      unsubscribe();
      await host?.close();
    },
  };
}
