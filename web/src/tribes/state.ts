// What belongs to the person alone: their tribes, their favourites, and what they have looked at.

import { call } from '../api/socket.ts';
import type { Favourite, TribeCard } from '../api/types.gen.ts';
import { everyPage, mine } from '../store/resource.ts';
import { same } from './activity.ts';

/** cards have what the dialogs of tribes lack: their covers. */
export const cards = mine<readonly TribeCard[]>({
  key: 'tribes',
  first: [],
  after: (there) => there,
  events: ['DialogJoined', 'DialogLeft', 'TribeChanged', 'TribeDissolving', 'TribeRestored'],
  ask: (from) => everyPage((cursor) => from('Tribes.List', { cursor }).then((r) => ({ ...r, items: r.tribes ?? [] }))),
});

export const keyOf = (p: Favourite) => `${p.conversation_id} ${p.seq}`;

export const favourites = mine<readonly Favourite[]>({
  key: 'favourites',
  first: [],
  events: ['FavouritesChanged'],
  ask: async (from) => (await from('Favourites.List', {})).favourites ?? [],
  after: (there, { method, request }) =>
    method === 'Favourites.Set' ? [...(request.on ? [request] : []), ...there.filter((f) => !same(f, request))] : there,
});

/** browsed records that the person has opened a tribe or a post. Nothing is recorded later for a visit without a connection. */
export const browsed = (conversation_id: number, seq = 0) =>
  void call('Browsing.Record', { conversation_id, seq }).catch(() => {});
