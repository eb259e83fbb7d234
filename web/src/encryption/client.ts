// Connects this tab to the encryption engine, and copies the engine's state into the page's.

import { batch, computed, effect } from '@preact/signals';
import { randomId } from '../api/session.ts';
import { ApiError } from '../api/socket.ts';
import { t } from '../i18n/index.ts';
import { encryption, engineName, markEncrypted } from '../store/encrypted.ts';
import { resumeBlocked } from '../store/outbox.ts';
import { dialogs } from '../store/state.ts';
import { applyDecrypted, reloadLog, showLocalDialog } from '../store/sync.ts';
import type { Update } from './engine/api.ts';
import { errorText } from './errors.ts';
import { host } from './host.ts';
import type { Broadcast, Failure, Invocation, Result } from './messages.ts';
import { chatStates, deviceState, encryptDirects, trust } from './state.ts';

const channel = new BroadcastChannel(engineName());
const unanswered = new Map<string, { invocation: Invocation; settle(result: Result<string>): void }>();

const toError = ({ code, reason, message }: Failure) =>
  Object.assign(new ApiError(code, errorText(reason) ?? (message || t.offline)), { reason });

/** invoke calls a method of the engine. If the tab that runs it closes, the call is repeated in the next. */
export function invoke(method: string, args: unknown[]): Promise<unknown> {
  const invocation: Invocation = { type: 'invoke', id: randomId(), method, args };
  return new Promise((resolve, reject) => {
    const settle = ({ value, failure }: Result<string>) => (failure ? reject(toError(failure)) : resolve(value));
    unanswered.set(invocation.id, { invocation, settle });
    channel.postMessage(invocation);
  });
}

function apply(update: Update) {
  const [device, before] = [deviceState.value, chatStates.value];
  const chats = new Map(before);
  for (const [id, state] of update.chats) state ? chats.set(id, state) : chats.delete(id);
  batch(() => {
    deviceState.value = update.device;
    encryptDirects.value = update.encryptDirects;
    chatStates.value = chats;
    if (update.trust.length) trust.value = new Map([...trust.value, ...update.trust]);
    for (const [id, state] of update.chats) {
      if (id > 0) markEncrypted(id);
      showLocalDialog(id, state);
    }
    for (const [id, event] of update.events) applyDecrypted(id, event);
    for (const id of update.reloaded) reloadLog(id);
  });
  const unblocked = update.chats.some(([id, state]) => before.get(id)?.block?.reason !== state?.block?.reason);
  if (unblocked || device !== update.device || update.resumed) resumeBlocked();
}

/** load replaces the page's state with the engine's. */
async function load() {
  const update = (await invoke('snapshot', [])) as Update;
  const known = new Set(update.chats.map(([id]) => id));
  const gone = [...chatStates.value.keys()].filter((id) => !known.has(id));
  trust.value = new Map();
  apply({
    ...update,
    resumed: true,
    chats: [...update.chats, ...gone.map((id) => [id, undefined] as const)],
    reloaded: [...update.reloaded, ...gone],
  });
}

channel.onmessage = ({ data }: MessageEvent<Broadcast>) => {
  if (data.type === 'update') apply(data.update);
  if (data.type === 'result') {
    unanswered.get(data.id)?.settle(data);
    unanswered.delete(data.id);
  }
  if (data.type !== 'started') return;
  const waiting = [...unanswered.values()].map(({ invocation }) => invocation);
  for (const invocation of waiting) channel.postMessage(invocation);
  if (!waiting.some(({ method }) => method === 'snapshot')) load().catch(() => {}); // A restart follows a failure.
};

// Reading a secret chat starts its timers, so the engine is told at once, even offline.
const toldRead = new Map<number, number>();
effect(() => {
  for (const [conversation_id, { untold: seq }] of dialogs.value) {
    if (conversation_id > 0 || !seq || toldRead.get(conversation_id) === seq) continue;
    toldRead.set(conversation_id, seq);
    invoke('call', ['Receipts.MarkRead', { conversation_id, seq }]).catch(() => {}); // read-marker.ts retries.
  }
});

// Local history is the only copy, so ask the browser not to evict it. Some browsers show a prompt.
const hasChats = computed(() => chatStates.value.size > 0);
effect(() => void (hasChats.value && navigator.storage?.persist?.().catch(() => {})));

markEncrypted();
if (!encryption.erased) void host(engineName());
load().catch(() => {});
