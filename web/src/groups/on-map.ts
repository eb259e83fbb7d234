// Whether a group is on the map. Its members must know that strangers can come.

import { useEffect } from 'preact/hooks';
import { call, open } from '../api/socket.ts';
import { paced } from '../api/throttle.ts';
import type { Dialog } from '../store/dialog.ts';
import { each } from '../store/per-conversation.ts';
import { hear } from '../store/sync.ts';

const placed = each(false);

export function usePlaced({ conversation_id = 0, info }: Dialog): boolean {
  useEffect(() => {
    if (!open.value || info?.type !== 'GROUP') return;
    const ask = () =>
      void call('Places.Get', { conversation_id }).then(
        ({ place }) => {
          placed(conversation_id).value = Boolean(place);
        },
        () => {},
      ); // The next connection asks again.
    ask();
    return hear((event) => {
      if (event.type === 'PlaceChanged' && event.conversation === conversation_id) paced(ask);
    });
  }, [conversation_id, info?.type, open.value]);
  return placed(conversation_id).value;
}
