// What belongs to the person alone: their tribes, their favourites, and what they have looked at.

import { call } from '../api/socket.ts';
import type { Favourite, TribeCard } from '../api/types.gen.ts';
import { fetchAllPages, userResource } from '../store/resource.ts';
import { samePost } from './activity.ts';

/** cards have what the dialogs of tribes lack: their covers. */
export const cards = userResource<readonly TribeCard[]>({
  key: 'tribes',
  first: [],
  after: (there) => there,
  events: ['DialogJoined', 'DialogLeft', 'TribeChanged', 'TribeDissolving', 'TribeRestored'],
  ask: (from) =>
    fetchAllPages((cursor) => from('Tribes.List', { cursor }).then((r) => ({ ...r, items: r.tribes ?? [] }))),
});

export const keyOf = (p: Favourite) => `${p.conversation_id} ${p.seq}`;

export const favourites = userResource<readonly Favourite[]>({
  key: 'favourites',
  first: [],
  events: ['FavouritesChanged'],
  ask: async (from) => (await from('Favourites.List', {})).favourites ?? [],
  after: (there, { method, request }) =>
    method === 'Favourites.Set'
      ? [...(request.on ? [request] : []), ...there.filter((f) => !samePost(f, request))]
      : there,
});

/** recordVisit records that the person has opened a tribe or a post. Nothing is recorded later for a visit without a connection. */
export const recordVisit = (conversation_id: number, seq = 0) =>
  void call('Browsing.Record', { conversation_id, seq }).catch(() => {});
