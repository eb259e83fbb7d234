// What tribes show is asked for and never kept on the device: the server decides at each reading
// who may see it. These hooks ask, and ask again when an event says that the answer may be another.

import { useSignal } from '@preact/signals';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { connected, type ApiError } from '../api/socket.ts';
import { throttled } from '../api/throttle.ts';
import { subscribePresence } from '../profiles/presence.ts';
import type { OutboxItem } from '../store/outbox.ts';
import { dialog, me, person } from '../store/state.ts';
import { invalidate, onEvent, type SyncEvent } from '../store/sync.ts';

type StaleCheck = (event: SyncEvent) => unknown;

/** useEvents tells of every event while a screen is open. */
export function useEvents(what: (event: SyncEvent) => void) {
  const latest = useRef(what);
  latest.current = what;
  useEffect(() => onEvent((event) => latest.current(event)), []);
}

/** useNewPosts tells of each seq at which there may be a new post. In a flood it tells only of the last few. */
export const useNewPosts = (
  among: (conversation: number) => unknown,
  what: (where: { conversation_id: number; seq: number }) => void,
) =>
  useEvents((event) => {
    if ((event.type !== 'Stub' && event.type !== 'MessageSent') || !among(event.conversation!)) return;
    throttled(
      () => what({ conversation_id: event.conversation!, seq: event.seq! }),
      `post ${event.conversation} ${event.seq! % 5}`,
    );
  });

/** A server that was too busy to answer is left alone for so many ms. */
const askAgain = 3000;

/**
 * useQuery returns an answer: undefined until there is one, and null if the server refuses. One question is on its way at a
 * time, so a late answer never replaces a newer one. What it asks must not change: give its component a key.
 */
export function useQuery<T>(ask: (last: T | null | undefined) => Promise<T>, stale: StaleCheck, first?: T) {
  const answer = useSignal<T | null | undefined>(first);
  const now = useRef({ ask, running: Promise.resolve(), queued: false, gone: false, timer: 0 }).current;
  now.ask = ask;
  const again = (): Promise<void> => {
    if (now.queued) return now.running;
    now.queued = true;
    return (now.running = now.running.then(async () => {
      now.queued = false;
      clearTimeout(now.timer);
      if (now.gone) return;
      try {
        answer.value = await now.ask(answer.peek());
      } catch (no) {
        if (!(no as ApiError).passing) answer.value = null;
        else now.timer = self.setTimeout(again, askAgain);
      }
    }));
  };
  useEffect(() => {
    if (first === undefined) void again();
    return () => {
      now.gone = true;
    };
  }, []);
  useEvents((event) => {
    if ((event.type === 'Connected' && first === undefined) || stale(event)) throttled(again, now);
  });
  return [answer, again] as const;
}

/** A list that is asked for again is cut to so many pages. The others come back as the person reads on. */
const renewed = 10;

/** usePagedQuery is useQuery for a list in pages. Of the rest of a page it has the latest. Items differ by their seq, or by `keyOf`. */
export function usePagedQuery<P extends { cursor?: string }, T extends object>(
  ask: (cursor: string) => Promise<P>,
  itemsOf: (page: P) => T[] | undefined,
  stale: StaleCheck,
  keyOf: (item: T) => unknown = (item: { seq?: number }) => item.seq,
) {
  const want = useRef({ anew: true, more: false }).current;
  const [listed, askNow] = useQuery<{ page: P; pages: number; items: T[] }>(
    async (last) => {
      const { anew, more } = want;
      Object.assign(want, { anew: false, more: false });
      let list = anew || !more ? undefined : last;
      const wanted = (list ? list.pages : Math.min(last?.pages ?? 1, renewed)) + Number(more);
      while (!list || (list.page.cursor && list.pages < wanted)) {
        const page = await ask(list?.page.cursor ?? '');
        const there: T[] = list?.items ?? [];
        list = {
          page,
          pages: (list?.pages ?? 0) + 1,
          items: [
            ...there,
            ...(itemsOf(page) ?? []).filter((item) => !there.some((old) => keyOf(old) === keyOf(item))),
          ],
        };
      }
      return list;
    },
    (event) => {
      if (event.type === 'Connected' || stale(event)) return (want.anew = true);
    },
  );
  return {
    list: listed.value,
    again() {
      want.anew = true;
      return askNow();
    },
    more() {
      want.more = true;
      return askNow();
    },
  };
}

/** affectsVisibility says whether an event may change what the person can read in a conversation. */
export function affectsVisibility(event: SyncEvent, conversation: number | undefined): boolean {
  if (event.type === 'DialogJoined' || event.type === 'DialogLeft') return event.body.conversation_id === conversation;
  if (['PersonBlocked', 'PersonUnblocked', 'FriendChanged'].includes(event.type)) return true;
  return (
    Boolean(conversation) &&
    event.conversation === conversation &&
    [
      'AccessChanged',
      'OwnRightsChanged',
      'CustomRolesChanged',
      'RoleChanged',
      'GroupChanged',
      'TribeChanged',
      'TribeDissolving',
      'TribeRestored',
      'GroupDissolved',
      'MessagesExpired',
    ].includes(event.type)
  );
}

/**
 * useAuthors notices that somebody whose words are on the screen may have blocked the person. No event says so, but their card then
 * shows less. In an open tribe that takes an image or a bio. In a large one members see nothing of each other that could go, so no cards are followed there.
 */
export function useAuthors(conversation: number, authors: readonly { by?: string }[]) {
  const ids = [...new Set(authors.flatMap(({ by }) => (by && by !== me.value ? by : [])))];
  const info = dialog(conversation)?.info;
  const small = info?.type === 'TRIBE' && !info.large;
  useEffect(() => {
    if (small) subscribePresence(conversation, ids);
  }, [ids.join(), small, connected.value]);
  const shown = new Map(
    ids
      .map(person)
      .map((p) => [
        p.user_id,
        [p.presence && !p.presence.roughly, p.may_write, p.avatar, p.bio].filter(Boolean).length,
      ]),
  );
  const before = useRef(shown);
  useEffect(() => {
    if ([...shown].some(([id, n]) => n < (before.current.get(id) ?? 0))) invalidate(conversation);
    before.current = shown;
  }, [[...shown].join()]);
}

/** usePendingItems returns what is on its way, and what has just arrived until the list has it, so that nothing blinks. */
export function usePendingItems<S extends Pick<OutboxItem, 'id'>>(
  sending: readonly S[],
  again: () => Promise<void>,
): readonly S[] {
  const shown = useMemo(() => new Map<string, S>(), []);
  const drawn = useSignal(0);
  void drawn.value;
  for (const s of sending) shown.set(s.id, s);
  const arrived = [...shown.keys()].filter((id) => !sending.some((s) => s.id === id));
  useEffect(() => {
    if (arrived.length)
      void again().then(() => {
        for (const id of arrived) shown.delete(id);
        drawn.value++;
      });
  }, [arrived.join()]);
  return [...shown.values()];
}
