// Per-user state: joined tribes, favorites and viewing history.

import { call } from '../../api/socket.ts';
import type { Favourite, TribeCard } from '@kith/sdk/types';
import { fetchAllPages, userResource } from '../../store/resource.ts';
import { samePost } from '../../store/tribe-activity.ts';

/** cards lists the user's tribes with their cover images, which dialogs don't include. */
export const cards = userResource<readonly TribeCard[]>({
  key: 'tribes',
  initial: [],
  apply: (existing) => existing,
  events: ['DialogJoined', 'DialogLeft', 'TribeChanged', 'TribeDissolving', 'TribeRestored'],
  fetcher: (from) =>
    fetchAllPages((cursor) => from('Tribes.List', { cursor }).then((r) => ({ ...r, items: r.tribes ?? [] }))),
});

export const keyOf = (p: Favourite) => `${p.conversation_id} ${p.seq}`;

export const favourites = userResource<readonly Favourite[]>({
  key: 'favourites',
  initial: [],
  events: ['FavouritesChanged'],
  fetcher: async (from) => (await from('Favourites.List', {})).favourites ?? [],
  apply: (existing, { method, request }) =>
    method === 'Favourites.Set'
      ? [...(request.on ? [request] : []), ...existing.filter((f) => !samePost(f, request))]
      : existing,
});

/** recordVisit adds a tribe or post to the user's viewing history. Offline visits are not recorded. */
export const recordVisit = (conversation_id: number, seq = 0) =>
  void call('Browsing.Record', { conversation_id, seq }).catch(() => {});
