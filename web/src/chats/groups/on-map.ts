// Tracks whether a group is on the map, so that the chat can warn members that strangers can join.

import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import { throttled } from '../../api/throttle.ts';
import type { Dialog } from '../../store/dialog.ts';
import { perConversation } from '../../store/per-conversation.ts';
import { onEvent } from '../../store/sync.ts';

const placed = perConversation(false);

export function useOnMap({ conversation_id = 0, info }: Dialog): boolean {
  useEffect(() => {
    if (!connected.value || info?.type !== 'GROUP') return;
    const ask = () =>
      void call('Places.Get', { conversation_id }).then(
        ({ place }) => {
          placed(conversation_id).value = Boolean(place);
        },
        () => {},
      ); // Retried on reconnect.
    ask();
    return onEvent((event) => {
      if (event.type === 'PlaceChanged' && event.conversation === conversation_id) throttled(ask);
    });
  }, [conversation_id, info?.type, connected.value]);
  return placed(conversation_id).value;
}
