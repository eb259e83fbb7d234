// Discarding unsent messages at the user's request.

import { kith } from '../../api/client.ts';
import { offerUndo } from '../../ui/undo.tsx';
import { discard, outbox, type OutboxItem } from '../../store/outbox.ts';

/** requeue puts a discarded item back in its place in the outbox. */
export function requeue(item: OutboxItem, files?: Blob[]) {
  kith.outbox.restore(item, files).catch(() => {}); // It fails only after a sign-out.
}

/** discardWithUndo discards an outbox item and its files, and offers to bring it back. */
export async function discardWithUndo(id: string) {
  const item = outbox.peek().find((s) => s.id === id);
  if (!item) return;
  if (item.parts) return (await import('./send.ts')).cancelWithUndo(id);
  discard(id);
  offerUndo(() => requeue(item));
}
