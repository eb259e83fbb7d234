// Tracks the live locations in each chat. Points are kept in memory only, and are discarded when sharing
// ends.

import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected, type KithError } from '../../api/socket.ts';
import { throttled } from '../../api/throttle.ts';
import type { LiveItem, LivePoint } from '@kith/sdk/types';
import { perConversation } from '../../store/per-conversation.ts';
import { onEvent } from '../../store/sync.ts';
import { serverNow } from '../../store/time.ts';

/**
 * A Share is a live location plus its trail: the points that this tab has received, oldest first. With no
 * base map, the trail is what makes movement visible.
 */
export interface Share extends LiveItem {
  seq: number;
  trail: readonly LivePoint[];
}

/**
 * shares holds each chat's active live locations. A live location with seq <= `through` that is missing
 * from the list has ended.
 */
export const shares = perConversation<{ list: readonly Share[]; through: number }>({ list: [], through: 0 });

/** longestTrail is the maximum number of points in a trail, about 5 minutes of movement. */
const longestTrail = 30;

/**
 * heard keeps a stale Live.List response from overwriting a newer signal. `count` numbers the incoming
 * signals, and `last` maps each live location to the number of its latest signal, or to Infinity once it
 * has ended.
 */
const heard = { count: 0, last: new Map<string, number>() };

async function ask(conversation: number, through: number) {
  const before = heard.count;
  const { live = [] } = await call('Live.List', { conversation_id: conversation }).catch((error: KithError) => {
    if (error.code !== 'not_found' && error.code !== 'denied') throw error;
    return { live: [] }; // The user is no longer in the chat.
  });
  const existing = shares(conversation);
  const list = live.flatMap((item: LiveItem): Share[] => {
    const [seq, old, last] = [
      item.seq!,
      existing.value.list.find((s) => s.seq === item.seq),
      heard.last.get(`${conversation}/${item.seq}`) ?? 0,
    ];
    if (last === Infinity) return [];
    if (old?.point && (last > before || (item.point && old.at! >= item.at!)))
      return [{ ...old, near_m: item.near_m, unseen: item.unseen }];
    return [
      item.point ? moved({ ...item, seq, trail: old?.trail ?? [] }, item.point, item.at) : { ...item, seq, trail: [] },
    ];
  });
  existing.value = { list, through: Math.max(existing.value.through, through, ...list.map((s) => s.seq)) };
}

const moved = (share: Share, point: LivePoint, at?: number): Share => ({
  ...share,
  point,
  at,
  trail: [...share.trail, point].slice(-longestTrail),
});

/**
 * wanted maps each chat awaiting a refresh to the highest seq requested. It batches requests, because a
 * chat may render hundreds of live location messages at once.
 */
const wanted = new Map<number, number>();

function refresh(conversation: number, through = 0) {
  if (!wanted.size)
    setTimeout(throttled, 0, () => {
      for (const one of wanted) if (connected.value) ask(...one).catch(() => {});
      wanted.clear();
    }); // A failed request is retried within a minute.
  wanted.set(conversation, Math.max(wanted.get(conversation) ?? 0, through));
}

export function removeShare(conversation: number, seq: number) {
  const existing = shares(conversation);
  heard.last.set(`${conversation}/${seq}`, Infinity);
  existing.value = { ...existing.value, list: existing.value.list.filter((s) => s.seq !== seq) };
}

onEvent((event) => {
  if (event.type === 'LiveEnded') removeShare(event.conversation!, event.body.seq!);
  if (event.type === 'PrivacyChanged' || event.type === 'ContactChanged')
    for (const conversation of shown.keys()) refresh(conversation); // `unseen` may have changed.
  if (event.type !== 'LiveMoved') return;
  const [existing, { seq }] = [shares(event.conversation!), event.body];
  const { list } = existing.value;
  heard.last.set(`${event.conversation}/${seq}`, ++heard.count);
  if (list.some((s) => s.seq === seq))
    existing.value = {
      ...existing.value,
      list: list.map((s) => (s.seq === seq ? moved(s, event.body.point ?? {}, event.at) : s)),
    };
  else if (shown.has(event.conversation!)) refresh(event.conversation!); // The signal arrived before the Live.List response.
});

/** shown counts the mounted components that display each chat's live locations. */
const shown = new Map<number, number>();

/** minuteTick increments every minute. Components that show relative times read it to rerender. */
export const minuteTick = signal(0);

/**
 * staleAfter is the age, in ms, at which a point is shown as outdated. The server also ignores such points
 * for proximity alerts.
 */
const staleAfter = 3 * 60_000;

export function isStale(share: Share): boolean {
  void minuteTick.value;
  return serverNow() - share.at! >= staleAfter;
}

setInterval(() => {
  minuteTick.value++;
  for (const [conversation, existing] of shares.all()) {
    if (!shown.has(conversation)) existing.value = { list: [], through: 0 };
    else if (!connected.value)
      existing.value = { ...existing.value, list: existing.value.list.filter((s) => s.until! > serverNow()) };
    else if (existing.value.list.length) refresh(conversation); // Poll, because signals can be lost.
  }
}, 60_000);

/** useShare returns a live location, null if it has ended, or undefined while it is loading. */
export function useShare(conversation: number, seq: number): Share | null | undefined {
  const { list, through } = shares(conversation).value;
  const share = list.find((s) => s.seq === seq) ?? (seq <= through ? null : undefined);
  useEffect(() => {
    shown.set(conversation, (shown.get(conversation) ?? 0) + 1);
    return () => {
      if (shown.get(conversation) === 1) shown.delete(conversation);
      else shown.set(conversation, shown.get(conversation)! - 1);
    };
  }, [conversation]);
  useEffect(() => {
    if (share !== null) refresh(conversation, seq);
  }, [conversation, seq, connected.value, share === undefined && minuteTick.value]);
  return share;
}
