// The live locations of each chat. Points are only in the memory of the page, and go when their live location ends.

import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected, type ApiError } from '../api/socket.ts';
import { throttled } from '../api/throttle.ts';
import type { LiveItem, LivePoint } from '../api/types.gen.ts';
import { perConversation } from '../store/per-conversation.ts';
import { onEvent } from '../store/sync.ts';
import { serverNow } from '../store/time.ts';

/** A Share has the points that this page has seen, the newest last: without a map, they are what shows a movement. */
export interface Share extends LiveItem {
  seq: number;
  trail: readonly LivePoint[];
}

/** Of the messages up to `through`, those that are not in the list have ended. */
export const shares = perConversation<{ list: readonly Share[]; through: number }>({ list: [], through: 0 });

/** longestTrail is five minutes of somebody who moves. */
const longestTrail = 30;

/** heard counts the signals, and has the last one of each live location: a reply may be older. Infinity: it has ended. */
const heard = { count: 0, last: new Map<string, number>() };

async function ask(conversation: number, through: number) {
  const before = heard.count;
  const { live = [] } = await call('Live.List', { conversation_id: conversation }).catch((no: ApiError) => {
    if (no.code !== 'not_found' && no.code !== 'denied') throw no;
    return { live: [] }; // They are no longer there.
  });
  const there = shares(conversation);
  const list = live.flatMap((item: LiveItem): Share[] => {
    const [seq, old, last] = [
      item.seq!,
      there.value.list.find((s) => s.seq === item.seq),
      heard.last.get(`${conversation}/${item.seq}`) ?? 0,
    ];
    if (last === Infinity) return [];
    if (old?.point && (last > before || (item.point && old.at! >= item.at!)))
      return [{ ...old, near_m: item.near_m, unseen: item.unseen }];
    return [
      item.point ? moved({ ...item, seq, trail: old?.trail ?? [] }, item.point, item.at) : { ...item, seq, trail: [] },
    ];
  });
  there.value = { list, through: Math.max(there.value.through, through, ...list.map((s) => s.seq)) };
}

const moved = (share: Share, point: LivePoint, at?: number): Share => ({
  ...share,
  point,
  at,
  trail: [...share.trail, point].slice(-longestTrail),
});

/** wanted has the last message of each chat that is about to be asked for: a chat may show hundreds at once. */
const wanted = new Map<number, number>();

function refresh(conversation: number, through = 0) {
  if (!wanted.size)
    setTimeout(throttled, 0, () => {
      for (const one of wanted) if (connected.value) ask(...one).catch(() => {});
      wanted.clear();
    }); // The next minute asks again.
  wanted.set(conversation, Math.max(wanted.get(conversation) ?? 0, through));
}

export function removeShare(conversation: number, seq: number) {
  const there = shares(conversation);
  heard.last.set(`${conversation}/${seq}`, Infinity);
  there.value = { ...there.value, list: there.value.list.filter((s) => s.seq !== seq) };
}

onEvent((event) => {
  if (event.type === 'LiveEnded') removeShare(event.conversation!, event.body.seq!);
  if (event.type === 'PrivacyChanged' || event.type === 'ContactChanged')
    for (const conversation of shown.keys()) refresh(conversation); // For `unseen`.
  if (event.type !== 'LiveMoved') return;
  const [there, { seq }] = [shares(event.conversation!), event.body];
  const { list } = there.value;
  heard.last.set(`${event.conversation}/${seq}`, ++heard.count);
  if (list.some((s) => s.seq === seq))
    there.value = {
      ...there.value,
      list: list.map((s) => (s.seq === seq ? moved(s, event.body.point ?? {}, event.at) : s)),
    };
  else if (shown.has(event.conversation!)) refresh(event.conversation!); // It has overtaken a reply.
});

/** shown counts the parts of the screen that show each chat's live locations. */
const shown = new Map<number, number>();

/** minuteTick is read by whatever says a time that passes. */
export const minuteTick = signal(0);

/** staleAfter is the age in ms from which a point says where somebody was. The server no longer compares it either. */
const staleAfter = 3 * 60_000;

export function isStale(share: Share): boolean {
  void minuteTick.value;
  return serverNow() - share.at! >= staleAfter;
}

setInterval(() => {
  minuteTick.value++;
  for (const [conversation, there] of shares.all()) {
    if (!shown.has(conversation)) there.value = { list: [], through: 0 };
    else if (!connected.value)
      there.value = { ...there.value, list: there.value.list.filter((s) => s.until! > serverNow()) };
    else if (there.value.list.length) refresh(conversation); // Signals may be lost.
  }
}, 60_000);

/** useShare returns a live location; null: it has ended; undefined: that is not known yet. */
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
