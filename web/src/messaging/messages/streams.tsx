// The messages that are being streamed in the open chat or thread.

import { watchStreams, type Stream, type StreamList } from '@kith/sdk/streams';
import { Fragment, type VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { kith } from '../../api/client.ts';
import { streamRows } from '../../slots/chat.ts';
import type { Dialog } from '../../store/dialog.ts';
import { lastError } from '../../store/outbox.ts';
import { perConversation } from '../../store/per-conversation.ts';
import { isThread } from '../../store/threads.ts';

/** streamsIn returns a conversation's streams. It is empty unless `Streams` is mounted. */
export const streamsIn = perConversation<readonly Stream[]>([]);

const lists = new Map<number, StreamList>();

/** stopStream bypasses the outbox, because the stream would have ended before a retry. */
export const stopStream = (conversation: number, id: number): void =>
  void lists
    .get(conversation)
    ?.stop(id)
    .catch((error: Error) => {
      lastError.value = error.message;
    });

/** Streams follows a conversation's streams, and renders them while the end of the history is shown. */
export function Streams({ dialog: d, isShown }: { dialog: Dialog; isShown: boolean }): VNode {
  const conversation = d.conversation_id!;
  useEffect(() => {
    const list = watchStreams(kith.core, conversation, isThread(d));
    lists.set(conversation, list);
    const unsubscribe = list.streams.subscribe((streams) => {
      streamsIn(conversation).value = streams;
    });
    return () => {
      unsubscribe();
      list.close();
      if (lists.get(conversation) === list) lists.delete(conversation);
      streamsIn(conversation).value = [];
    };
  }, [conversation]);
  const shown = isShown ? streamsIn(conversation).value : [];
  return (
    <>
      {shown.map((stream) => (
        <Fragment key={stream.id}>{streamRows.first(d, stream)}</Fragment>
      ))}
    </>
  );
}
