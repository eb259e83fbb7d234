// Asks the server for what the person is looking for. Results are only in the memory of the page.

import { computed, effect, signal } from '@preact/signals';
import { call, connected, type ApiError } from '../api/socket.ts';
import { throttled } from '../api/throttle.ts';
import type { FoundConversation, FoundMessage, SearchMessagesResponse, SearchFilter } from '../api/types.gen.ts';
import { dialog, replacePeople } from '../store/state.ts';
import { onEvent, type SyncEvent } from '../store/sync.ts';
import { serverNow } from '../store/time.ts';
import { debounceMs } from '../i18n/search.ts';
import { alters, removes } from './hits.ts';
import { filtered, filters, searchText } from './state.ts';
import { boundsOf } from './periods.ts';

export interface Results extends Omit<SearchMessagesResponse, 'found'> {
  hits: readonly FoundMessage[];
  people: readonly string[];
  conversations: readonly FoundConversation[];
  refused?: string; // The server's sentence.
}

/** results stay while the next ones are asked for, so that the list does not blink. */
export const results = signal<Results | undefined>(undefined);
export const busy = signal(false);

/** Names are asked for until there are so many, in at most so many pages. Who wants others writes more letters. */
const enough = { names: 8, pages: 20 };

/** Results that are checked again are cut to so many pages. The others come back as the person reads on. */
const rechecked = 10;

/** No event says that a comment is gone, or a message of a large conversation, unless that is open. */
const unheard = (hit: FoundMessage) => Boolean(hit.thread_id || dialog(hit.conversation_id!)?.info?.large);

/** took is the time of the last question, in ms. A slow one counts as many requests, so the next waits for a longer pause in the typing. */
let took = 0;
const debounceDelay = () => Math.min(Math.max(debounceMs, 6 * took), 1200);

/** A Search is one question with all its pages. Only the current one changes the results. */
class Search {
  private readonly filter: SearchFilter;
  private readonly within?: number;
  private pages = 1;
  private meanwhile: SyncEvent[] = []; // The events since the last page was asked for. It may be older than they are.

  constructor(filter: SearchFilter, within?: number) {
    this.filter = filter;
    this.within = within;
  }

  first = (named: boolean) =>
    this.show(async () => {
      const [names, { found = [], ...page }] = await Promise.all([
        namesFor(named ? this.filter.words : ''),
        this.page(''),
      ]);
      return { ...names, ...page, hits: found };
    });

  next = (cursor: string) =>
    this.show(async () => {
      const { found = [], cursor: next, unindexed, fuzzy, older_comments } = await this.page(cursor);
      const there = results.peek()!;
      this.pages++;
      return {
        ...there,
        hits: [...there.hits, ...found],
        cursor: next,
        unindexed: there.unindexed || unindexed,
        fuzzy: there.fuzzy || fuzzy,
        older_comments: there.older_comments || older_comments,
        refused: undefined,
      };
    }, true);

  /** recheck asks for the pages that are shown, without a sign on the screen. If it fails, they stay. */
  async recheck() {
    const there = results.peek();
    if (busy.peek() || !there?.hits.some(unheard)) return;
    const [hits, events]: [FoundMessage[], SyncEvent[]] = [[], []];
    const stop = onEvent((event) => events.push(event));
    try {
      let [cursor, pages] = ['', 0];
      do {
        const page = await this.page(cursor);
        hits.push(...(page.found ?? []));
        cursor = page.cursor ?? '';
      } while (++pages < Math.min(this.pages, rechecked) && cursor);
      if (current !== this || busy.peek() || results.peek() !== there) return;
      [this.pages, results.value] = [pages, { ...there, hits, cursor }];
      for (const event of events) this.hears(event);
    } catch {
      /* The next time may succeed. */
    } finally {
      stop();
    }
  }

  hears(event: SyncEvent) {
    if (busy.peek()) this.meanwhile.push(event);
    const there = results.peek();
    if (!there?.hits.some((hit) => removes(event, hit) || alters(event, hit))) return;
    results.value = { ...there, hits: there.hits.filter((hit) => !removes(event, hit)) };
    if (there.hits.some((hit) => alters(event, hit))) throttled(retrySearch);
  }

  private page(cursor: string) {
    const { filter, within } = this;
    return within
      ? call('Search.Within', { conversation_id: within, filter, cursor })
      : call('Search.Messages', { filter, cursor });
  }

  /** patiently waits while the person has made too many requests. */
  private async patiently(ask: () => Promise<Results>): Promise<Results> {
    const began = performance.now();
    took = Infinity;
    return ask()
      .finally(() => {
        took = performance.now() - began;
      })
      .catch(async (no: ApiError) => {
        if (no.code === 'exhausted') await new Promise<void>((resolve) => throttled(resolve));
        if (no.code !== 'exhausted' || current !== this) throw no;
        return this.patiently(ask);
      });
  }

  private async show(ask: () => Promise<Results>, adds = false) {
    busy.value = true;
    const got = await this.patiently(ask).catch(
      (no: ApiError): Results => ({
        hits: [],
        people: [],
        conversations: [],
        ...(adds && results.peek()),
        refused: no.message,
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
    const page = await call('Search.Names', { words, cursor }).catch((no: ApiError) => {
      if (no.code !== 'exhausted') throw no;
      return call('Search.Names', { words: `${words} ${words}`, cursor }); // Usernames are rationed. Two words are none, and find those whom the person knows.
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

/** retrySearch asks the same question anew. */
export const retrySearch = () => {
  round.value++;
};

export const recheck = () => void current?.recheck();

/** loadMore asks for the next page, unless one is on its way. */
export function loadMore() {
  const cursor = results.peek()?.cursor;
  if (cursor && !busy.peek()) void current?.next(cursor);
}

const words = computed(() => searchText.value.trim());

/** isSearchable says that there is something to look for. A conversation and a time only narrow it. */
export const isSearchable = computed(() => Boolean(words.value || filters.value.kind || filters.value.from));

effect(() => {
  void round.value;
  const { kind, from, when, within } = filters.value;
  const search = (current =
    isSearchable.value && connected.value
      ? new Search({ words: words.value, kind, from, ...boundsOf(when, serverNow()) }, within)
      : undefined);
  busy.value = Boolean(search);
  if (!search) return void (results.value = undefined); // Without a connection nobody would say that a message was deleted.
  const timer = setTimeout(() => void search.first(!filtered.peek()), debounceDelay());
  return () => clearTimeout(timer);
});

onEvent((event) => current?.hears(event));
