// Hooks that fetch content and refetch it when an event makes it stale. The content is never stored
// on the device, because the server checks access on every read.

import { computed, effect, useSignal } from '@preact/signals';
import type { RefObject } from 'preact';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { connected, type KithError } from '../api/socket.ts';
import { throttled } from '../api/throttle.ts';
import { subscribePresence } from './presence.ts';
import type { OutboxItem } from './outbox.ts';
import { dialog, me, person } from './state.ts';
import { invalidate, onEvent, type SyncEvent } from './sync.ts';
import {
  isTransient,
  pollInterval,
  usePageReturn,
  usePolling,
  useQueryState,
  type Fetcher,
  type Query,
  type QueryOptions,
} from './query.ts';
import { showLoad } from './loads.ts';

type StaleCheck = (event: SyncEvent) => unknown;

/** useEvents calls `listener` for every sync event while the component is mounted. */
export function useEvents(listener: (event: SyncEvent) => void) {
  const latest = useRef(listener);
  latest.current = listener;
  useEffect(() => onEvent((event) => latest.current(event)), []);
}

/**
 * useInvalidations counts a conversation's AccessChanged events, which also stand for events that a sync omitted. Use
 * it in the key of a list that only events keep up to date.
 */
export function useInvalidations(conversation: number): number {
  const count = useSignal(0);
  useEvents((event) => {
    if (event.type === 'AccessChanged' && event.conversation === conversation) throttled(() => count.value++, count);
  });
  return count.value;
}

/**
 * useNewPosts calls `listener` for each event that may be a new post in a conversation matching `among`.
 * During a burst, it reports only the last few.
 */
export const useNewPosts = (
  among: (conversation: number) => unknown,
  listener: (where: { conversation_id: number; seq: number }) => void,
) =>
  useEvents((event) => {
    if ((event.type !== 'Stub' && event.type !== 'MessageSent') || !among(event.conversation!)) return;
    throttled(
      () => listener({ conversation_id: event.conversation!, seq: event.seq! }),
      `post ${event.conversation} ${event.seq! % 5}`,
    );
  });

/** How often to refetch content in a large conversation, where thousands of clients may do so, in ms. */
const largePollInterval = 60_000;

/**
 * useRefreshOnScreen regularly refetches a conversation's content while its element is on screen. Use it for counts
 * that change without an event, such as likes and RSVPs.
 */
export function useRefreshOnScreen(conversation: number, box: RefObject<Element | null>, refetch: () => unknown): void {
  const refresh = () => {
    const { top = 0, bottom = 0 } = box.current?.getBoundingClientRect() ?? {};
    if (bottom > 0 && top < innerHeight && !box.current!.closest('[inert]')) throttled(() => void refetch(), box);
  };
  useConversationPolling(conversation, refresh);
}

/** useConversationPolling calls `poll` regularly while the client is connected, and less often in a large conversation. */
export function useConversationPolling(conversation: number, poll: () => unknown): void {
  usePolling(poll, connected.value, dialog(conversation)?.info?.large ? largePollInterval : pollInterval);
}

interface Options<T> extends QueryOptions<T> {
  /** Hides the progress and the error, for a detail or for a screen that shows them itself. */
  quiet?: boolean;
  /** Also shows a permanent error, for a screen that has no text for it. */
  showsRefusal?: boolean;
  /** Reports whether a refetch on return to the page would move content that the user is reading. */
  keepsPlace?: () => boolean;
}

/** useLoadStatus reports a query that has nothing to show to LoadStatus. Offline, the status banner explains the wait. */
function useLoadStatus<T>(query: Query<T>, { quiet, showsRefusal }: Options<T>): void {
  useEffect(() => {
    if (quiet) return;
    const hasAnswered = computed(() => query.hasAnswered.value && (query.data.value !== null || !query.error.value));
    return effect(() => {
      if (hasAnswered.value || !connected.value) return;
      const error = query.error.value;
      if (error && !showsRefusal && !isTransient(error) && (error as KithError).code !== 'internal') return;
      return showLoad({ retry: error && query.retry });
    });
  }, [query]);
}

/**
 * useQuery runs `fetcher`, and returns a signal with the result, a function to refetch, and a signal with the latest
 * error. The result is undefined while loading and null after a permanent error.
 *
 * It refetches on the events that match `stale`. Without initial data, it also refetches after a reconnect and when
 * the user returns to the page.
 */
export function useQuery<T>(fetcher: Fetcher<T>, stale?: StaleCheck, options: Options<T> = {}) {
  const query = useQueryState(fetcher, options);
  const ownsData = options.initial === undefined; // Otherwise, the list that supplied the data refetches it.
  useEvents((event) => {
    if ((event.type === 'Connected' && ownsData) || stale?.(event)) throttled(query.refetch);
  });
  usePageReturn(() => ownsData && !options.keepsPlace?.() && throttled(query.refetch));
  useLoadStatus(query, options);
  return [query.data, query.refetch, query.error] as const;
}

/** The maximum number of pages that a refetch reloads. Later pages load again as the user scrolls. */
const maxRefetchedPages = 10;

interface PagedList<P, T> {
  page: P; // The latest response.
  pages: number;
  items: T[];
}

/**
 * usePagedQuery is useQuery for paginated lists. It deduplicates the items of all loaded pages by `keyOf`, which
 * defaults to their seq. To load the next page, call `more`, or attach the `end` ref to an element after the list.
 * Assign to `items.value` to show a change before the server confirms it.
 */
export function usePagedQuery<P extends { cursor?: string }, T>(
  fetcher: (cursor: string) => Promise<P>,
  itemsOf: (page: P) => readonly T[] | undefined,
  stale?: StaleCheck,
  keyOf: (item: T) => unknown = (item) => (item as { seq?: number }).seq ?? item,
  options?: Pick<Options<T>, 'showsRefusal'>,
) {
  const want = useRef({ anew: true, more: false }).current;
  const append = (list: PagedList<P, T> | null | undefined, page: P): PagedList<P, T> => {
    const existing = list?.items ?? [];
    const keys = new Set(existing.map(keyOf));
    const added = (itemsOf(page) ?? []).filter((item) => !keys.has(keyOf(item)));
    return { page, pages: (list?.pages ?? 0) + 1, items: [...existing, ...added] };
  };
  const [listed, refetch] = useQuery<PagedList<P, T>>(
    async (last): Promise<PagedList<P, T>> => {
      const { anew, more } = want;
      Object.assign(want, { anew: false, more: false });
      if (last && more && !anew) {
        if (!last.page.cursor) return last;
        const page = await fetcher(last.page.cursor);
        return append(listed.peek(), page); // The items may have changed during the request.
      }
      const wanted = Math.min(last?.pages ?? 1, maxRefetchedPages) + Number(more);
      let list = append(undefined, await fetcher(''));
      while (list.page.cursor && list.pages < wanted) list = append(list, await fetcher(list.page.cursor));
      return list;
    },
    (event) => {
      if (event.type === 'Connected' || stale?.(event)) return (want.anew = true);
    },
    { ...options, keepsPlace: (): boolean => (listed.peek()?.pages ?? 0) > 1 },
  );
  const list = listed.value;
  const more = () => {
    want.more = true;
    return refetch();
  };
  const end = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (!list?.page.cursor || !end.current) return;
    const observer = new IntersectionObserver((entries) => {
      if (!entries.at(-1)!.isIntersecting) return;
      observer.disconnect();
      void more();
    });
    observer.observe(end.current);
    return () => observer.disconnect();
  }, [list?.page]);
  return {
    list,
    items: {
      get value(): readonly T[] | undefined {
        return listed.value?.items;
      },
      set value(items) {
        if (listed.value && items) listed.value = { ...listed.value, items: [...items] };
      },
    },
    whole: Boolean(list && !list.page.cursor),
    end,
    more,
    again() {
      want.anew = true;
      return refetch();
    },
  };
}

/** affectsVisibility reports whether an event may change what the user can read in a conversation. */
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
 * useAuthors refetches a conversation's content when a displayed author may have blocked the user. Blocked
 * users get no event, so the hook watches for fields disappearing from the author's card.
 *
 * In an open tribe, this works only if the author has an avatar or bio. In a large tribe, members' cards
 * have no such fields to lose, so the hook doesn't subscribe to them.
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

/**
 * usePendingItems returns the outbox items to display. It keeps each sent item until the list has been
 * refetched, to avoid flicker.
 */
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
