import { effect, signal } from '@preact/signals-core';
import type { Core } from './core.ts';
import { isUnreachable, type KithError } from './errors.ts';

/** How long incoming messages are collected before their delivery is reported, in ms. */
const reportDelay = 1000;

/**
 * createDeliveryReports reports the delivery of incoming messages in direct chats. A device's first sync reports
 * nothing, because that would take a request for each chat.
 */
export function createDeliveryReports({ connection, store, sync, timers }: Core) {
  /** The chats that have a message to report. */
  const pending = signal<ReadonlySet<number>>(new Set());
  const scheduled = signal(false);

  /** undelivered returns the seq to report for a chat, or 0. Read messages count as delivered. */
  function undelivered(chat: number): number {
    const { peer, state: { last, read = 0, delivered = 0 } = {} } = store.dialogs.peek().get(chat) ?? {};
    return peer && chat > 0 && last?.by === peer && last.seq! > Math.max(read, delivered) ? last.seq! : 0;
  }

  /** add schedules a report for a chat, if it needs one. */
  function add(chat: number) {
    if (undelivered(chat)) pending.value = new Set(pending.peek()).add(chat);
  }

  async function report() {
    for (const chat of pending.value) {
      const seq = undelivered(chat);
      try {
        if (seq) await connection.call('Receipts.MarkDelivered', { conversation_id: chat, seq });
      } catch (error) {
        if (isUnreachable(error)) continue;
        if ((error as KithError).retryable) break;
      }
      if (seq) store.updateDialog(chat, (d) => ({ ...d, state: { ...d.state, delivered: seq } }));
      pending.value = new Set([...pending.value].filter(undelivered));
    }
    scheduled.value = false;
  }

  sync.onEvent(({ type, conversation }) => {
    if (type === 'MessageSent' || type === 'AccessChanged') queueMicrotask(() => add(conversation!)); // After its dialog has changed.
  });

  effect(() => {
    if (!pending.value.size || scheduled.value || !connection.connected.value || sync.catchingUp.value) return;
    scheduled.value = true;
    timers.after(reportDelay, report);
  });

  return { pending, add };
}
