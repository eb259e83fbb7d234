// The user's sticker packs and recent stickers.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected, type KithError } from '../../api/socket.ts';
import type { GetStickerPackResponse, ListStickersResponse, Sticker, StickerPack } from '@kith/sdk/types';
import { takeReply } from '../files/send.ts';
import { lastSeq } from '@kith/sdk/log';
import { enqueue } from '../../store/outbox.ts';
import { userResource } from '../../store/resource.ts';
import { log } from '../../store/state.ts';
import { strings } from './strings.ts';

export const library = userResource<ListStickersResponse>({
  key: 'stickers',
  initial: {},
  events: ['StickersChanged'],
  fetcher: (call) => call('Stickers.List', {}),
  apply: (list, { method }) => (method === 'Stickers.ClearRecent' ? { ...list, recent: [] } : list),
});

export const isBuiltin = (pack: StickerPack) => pack.pack_id === 'builtin';
export const titleOf = (pack: StickerPack) => (isBuiltin(pack) ? strings.builtinTitle : pack.title!);

/** The packs fetched since the page loaded, by ID. They are shown offline and during a refetch. */
const fetched = new Map<string, StickerPack>();

/**
 * usePack fetches a pack once `wanted` is true. `fresh` is unset while `pack` comes from the cache, which
 * can be stale because a creator's changes cause no event.
 */
export function usePack(pack_id: string, wanted = true) {
  const state = useSignal<GetStickerPackResponse & { fresh?: boolean; error?: string }>({ pack: fetched.get(pack_id) });
  useEffect(() => {
    if (!wanted || !connected.value || state.value.fresh) return;
    call('Stickers.GetPack', { pack_id }).then(
      (reply) => {
        fetched.set(pack_id, reply.pack!);
        state.value = { ...reply, fresh: true };
      },
      (error: KithError) => {
        if (!error.retryable) fetched.delete(pack_id);
        state.value = { pack: fetched.get(pack_id), error: error.message };
      },
    );
  }, [wanted, connected.value]);
  return state.value;
}

/** sendSticker queues a sticker. It takes the draft's reply target, and leaves its text. */
export function sendSticker(conversation_id: number, sticker: Sticker) {
  void enqueue(
    'Messages.Send',
    { conversation_id, content: { sticker }, reply: takeReply(conversation_id) },
    { afterSeq: lastSeq(log(conversation_id).value) ?? 0 },
  );
}
