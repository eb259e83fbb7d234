// Keeps a copy of the unsent messages in secure storage, which the phone does not clear when it needs space.

import { effect } from '@preact/signals';
import { kith } from '../../src/api/client.ts';
import { nativeApp } from '../../src/api/platform.ts';
import { isEncrypted } from '../../src/store/encrypted.ts';
import { laneOf, outbox, type OutboxItem } from '../../src/store/outbox.ts';
import { beforeErase, storageKey } from '../../src/store/persist.ts';
import { me } from '../../src/store/state.ts';

/** Secure storage is not meant for large values. This limits the copy's JSON, in characters. */
const maxBackupLength = 100_000;

/** An encrypted chat's message is left out, because the keys, and the record that the chat needs them, are lost too. */
const canRestore = (item: OutboxItem) => !item.parts && !isEncrypted(laneOf(item));

function encode(items: readonly OutboxItem[]): string {
  let length = 0;
  const encoded = items.filter(canRestore).map((item) => JSON.stringify(item));
  return `[${encoded.filter((json) => (length += json.length) <= maxBackupLength)}]`;
}

/** backUpOutbox starts once a user has signed in. If `restore` is set, it first queues the items of the last copy. */
export function backUpOutbox(restore: boolean) {
  const secrets = nativeApp!.secrets!;
  const stopWaiting = kith.core.connection.started.subscribe((started) => {
    if (!started || !me.peek()) return;
    queueMicrotask(stopWaiting);
    const key = `outbox ${storageKey()}`;
    const items: OutboxItem[] = restore ? JSON.parse(secrets.getItem(key) ?? '[]') : [];
    for (const item of items) void kith.outbox.restore(item);
    const stop = effect(() => secrets.setItem(key, encode(outbox.value)));
    beforeErase.add(async () => {
      stop();
      secrets.removeItem(key);
    });
  });
}
