// Runs server-side searches. Results are kept in memory and never persisted.

import { computed, effect, signal } from '@preact/signals';
import { call, connected, type KithError } from '../../api/socket.ts';
import { throttled } from '../../api/throttle.ts';
import type { FoundConversation, FoundMessage, SearchMessagesResponse, SearchFilter } from '@kith/sdk/types';
import { hasEngineStore, isEncrypted } from '../../store/encrypted.ts';
import { deviceState } from '../../store/encryption.ts';
import { dialog, replacePeople } from '../../store/state.ts';
import { searchDirectory } from '../../store/directory.ts';
import { onEvent, type SyncEvent } from '../../store/sync.ts';
import { serverNow } from '../../store/time.ts';
import { debounceMs } from '../../i18n/search.ts';
import { alters, removes } from './hits.ts';
import { filtered, filters, searchText, sharedText } from '../../store/search.ts';
import { hasEncryptedChats } from '../../store/encrypted-history.ts';
import { boundsOf } from './periods.ts';

export interface Results extends Omit<SearchMessagesResponse, 'found'> {
  hits: readonly FoundMessage[];
  people: readonly string[];
  conversations: readonly FoundConversation[];
  refused?: string; // The error message, if the search failed.
}

/** results keeps its previous value while a new search runs, to avoid flicker. */
export const results = signal<Results | undefined>(undefined);
export const busy = signal(false);

/** Name search stops at this many results or pages. The user can refine the query to find more. */
const enough = { names: 8, pages: 20 };

/** Maximum number of pages to revalidate. Later pages are dropped and reload on scroll. */
const rechecked = 10;

/**
 * unheard reports whether a result can be deleted without the client being notified. Threads and large
 * conversations send events only while they are open.
 */
const unheard = (hit: FoundMessage) => Boolean(hit.thread_id || dialog(hit.conversation_id!)?.info?.large);

/**
 * Duration of the last search in ms. Slow searches use more of the rate limit, so they lengthen the
 * debounce delay.
 */
let took = 0;
const debounceDelay = () => Math.min(Math.max(debounceMs, 6 * took), 1200);

/** Search is one query and its pagination state. Only the `current` instance may update the results. */
class Search {
  private readonly filter: SearchFilter;
  private readonly within?: number;
  private pages = 1;
  private meanwhile: SyncEvent[] = []; // Events received during a fetch, replayed on its results.

  constructor(filter: SearchFilter, within?: number) {
    this.filter = filter;
    this.within = within;
  }

  first = (named: boolean) =>
    this.show(async () => {
      const words = named ? this.filter.words : '';
      const [{ people, conversations }, members, { found = [], ...page }] = await Promise.all([
        namesFor(words),
        words ? searchDirectory(words, () => current !== this) : [],
        this.page(''),
      ]);
      return { people: [...new Set([...people, ...members])], conversations, ...page, hits: found };
    });

  next = (cursor: string) =>
    this.show(async () => {
      const { found = [], cursor: next, unindexed, fuzzy, older_comments } = await this.page(cursor);
      const existing = results.peek()!;
      this.pages++;
      return {
        ...existing,
        hits: [...existing.hits, ...found],
        cursor: next,
        unindexed: existing.unindexed || unindexed,
        fuzzy: existing.fuzzy || fuzzy,
        older_comments: existing.older_comments || older_comments,
        refused: undefined,
      };
    }, true);

  /** recheck refetches the displayed pages in the background. On failure it keeps the existing results. */
  async recheck() {
    const existing = results.peek();
    if (busy.peek() || !existing?.hits.some(unheard)) return;
    const [hits, events]: [FoundMessage[], SyncEvent[]] = [[], []];
    const stop = onEvent((event) => events.push(event));
    try {
      let [cursor, pages] = ['', 0];
      do {
        const page = await this.page(cursor);
        hits.push(...(page.found ?? []));
        cursor = page.cursor ?? '';
      } while (++pages < Math.min(this.pages, rechecked) && cursor);
      if (current !== this || busy.peek() || results.peek() !== existing) return;
      [this.pages, results.value] = [pages, { ...existing, hits, cursor }];
      for (const event of events) this.hears(event);
    } catch {
      /* Retried at the next interval. */
    } finally {
      stop();
    }
  }

  hears(event: SyncEvent) {
    if (busy.peek()) this.meanwhile.push(event);
    const existing = results.peek();
    if (!existing?.hits.some((hit) => removes(event, hit) || alters(event, hit))) return;
    results.value = { ...existing, hits: existing.hits.filter((hit) => !removes(event, hit)) };
    if (existing.hits.some((hit) => alters(event, hit))) throttled(retrySearch);
  }

  private page(cursor: string) {
    const { filter, within } = this;
    return within
      ? call('Search.Within', { conversation_id: within, filter, cursor })
      : call('Search.Messages', { filter, cursor });
  }

  /** patiently runs a search, and waits and retries after rate limit errors. */
  private async patiently(ask: () => Promise<Results>): Promise<Results> {
    const began = performance.now();
    took = Infinity;
    return ask()
      .finally(() => {
        took = performance.now() - began;
      })
      .catch(async (error: KithError) => {
        if (error.code === 'exhausted') await new Promise<void>((resolve) => throttled(resolve));
        if (error.code !== 'exhausted' || current !== this) throw error;
        return this.patiently(ask);
      });
  }

  private async show(ask: () => Promise<Results>, adds = false) {
    busy.value = true;
    const got = await this.patiently(ask).catch(
      (error: KithError): Results => ({
        hits: [],
        people: [],
        conversations: [],
        ...(adds && results.peek()),
        refused: error.message,
      }),
    );
    if (current !== this) return;
    const events = this.meanwhile.splice(0);
    results.value = got;
    busy.value = false;
    for (const event of events) this.hears(event);
  }
}

async function namesFor(words = ''): Promise<Pick<Results, 'people' | 'conversations'>> {
  const [people, conversations]: [string[], FoundConversation[]] = [[], []];
  for (
    let cursor = '', pages = 0;
    words && pages < enough.pages && people.length + conversations.length < enough.names;
    pages++
  ) {
    const page = await call('Search.Names', { words, cursor }).catch((error: KithError) => {
      if (error.code !== 'exhausted') throw error;
      return call('Search.Names', { words: `${words} ${words}`, cursor }); // A two-word query skips the rate-limited username lookup.
    });
    replacePeople(page.people);
    people.push(...(page.people ?? []).map((p) => p.user_id!));
    conversations.push(...(page.conversations ?? []));
    if (!page.cursor) break;
    cursor = page.cursor;
  }
  return { people: [...new Set(people)], conversations };
}

let current: Search | undefined;
const round = signal(0);

/** retrySearch reruns the current search. */
export const retrySearch = () => {
  round.value++;
};

export const recheck = () => void current?.recheck();

/** loadMore fetches the next page, unless a fetch is in flight. */
export function loadMore() {
  const cursor = results.peek()?.cursor;
  if (cursor && !busy.peek()) void current?.next(cursor);
}

/** isLocal is true if the search is limited to an encrypted chat. Its query must not reach the server. */
export const isLocal = computed(() => isEncrypted(filters.value.within));

const words = computed(() => searchText.value.trim());

/** Secret chats are unknown until the engine has started. */
const mayHaveEncryptedChats = () => hasEncryptedChats.value || (deviceState.value === 'starting' && hasEngineStore());

/** isWithheld is true while the text could be from an encrypted chat, and the user has not chosen to send it. */
export const isWithheld = computed(
  () => Boolean(words.value) && words.value !== sharedText.value && mayHaveEncryptedChats(),
);

/** searchServer sends the current text to the server. */
export const searchServer = () => {
  sharedText.value = words.value;
};

/**
 * isSearchable is true if there is text, a type filter or an author filter. A chat or date filter alone is
 * not enough.
 */
export const isSearchable = computed(() => Boolean(words.value || filters.value.kind || filters.value.from));

effect(() => {
  void round.value;
  const { kind, from, when, within } = filters.value;
  const search = (current =
    isSearchable.value && connected.value && !isLocal.value && !isWithheld.value
      ? new Search({ words: words.value, kind, from, ...boundsOf(when, serverNow()) }, within)
      : undefined);
  busy.value = Boolean(search);
  if (!search) return void (results.value = undefined); // Also clear when offline, since deletions would go unnoticed.
  const timer = setTimeout(() => void search.first(!filtered.peek()), debounceDelay());
  return () => clearTimeout(timer);
});

onEvent((event) => current?.hears(event));
