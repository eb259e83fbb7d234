// Discarding unsent messages at the user's request.

import { core } from '../api/core.ts';
import { offerUndo } from '../ui/undo.tsx';
import { discard, outbox, type OutboxItem } from '../store/outbox.ts';
import { save } from '../store/persist.ts';

/** requeue puts a discarded item back in its place in the outbox. */
export function requeue(item: OutboxItem) {
  void save(`outbox:${item.id}`, item);
  core.outbox.add([item]);
}

/** discardWithUndo discards an outbox item and its files, and offers to bring it back. */
export async function discardWithUndo(id: string) {
  const item = outbox.peek().find((s) => s.id === id);
  if (!item) return;
  if (item.parts) return (await import('../messaging/files/send.ts')).cancelWithUndo(id);
  discard(id);
  offerUndo(() => requeue(item));
}
