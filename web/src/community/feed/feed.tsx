// The feed: posts from the user's tribes and followed pages, newest first. An open post overlays the list.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import type { PostItem } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { useScrollMemory } from '../../ui/remembered.ts';
import { markSeen } from '../../messaging/messages/read-marker.ts';
import { toTribe } from '../../route.ts';
import { isMuted, type Dialog } from '../../store/dialog.ts';
import { dialog, dialogs, tribes } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { affectsVisibility, useNewPosts, usePagedQuery } from '../../store/queries.ts';
import { keyOf } from '../tribes/state.ts';
import { LoadMore, EmptyState, TribeAvatar, type Rights } from '../tribes/common.tsx';
import { PostLoader } from '../tribes/post.tsx';
import { cardOf, Unread, Welcome } from '../tribes/tribes.tsx';
import { Layers } from '../tribes/wall.tsx';
import { strings as ofTribes } from '../tribes/strings.ts';
import { discoveryEnabled } from '../../store/features.ts';
import { FeedHeader } from './header.tsx';
import { strings } from './strings.ts';
import { labels } from './labels.ts';

const feeds = (d?: Dialog) =>
  (d?.info?.type === 'TRIBE' || d?.info?.type === 'PAGE') && !isMuted(d) && !d.settings?.hidden;

/**
 * Feed is the default screen of the Tribes tab. `first` is set when the URL names no screen. In that case,
 * phones show the feed only if the user has joined a tribe.
 */
export function Feed({ conversation = 0, seq, first }: { conversation?: number; seq?: number; first?: boolean }) {
  const rights = useRef(new Map<number, Rights>()).current;
  const listed = useRef(dialogs.value); // A snapshot of the dialogs from when the first page was requested.
  const { list, again, more } = usePagedQuery(
    async (cursor) => {
      const before = dialogs.value;
      const page = await call('Feed.List', { cursor });
      if (!cursor) listed.current = before;
      for (const place of page.places ?? []) rights.set(place.conversation_id!, place.rights ?? []);
      return page;
    },
    (page) => page.posts,
    (event) => affectsVisibility(event, feeds(dialog(event.conversation ?? 0)) ? event.conversation : -1),
    keyOf,
  );
  const places = [...dialogs.value.values()]
    .filter(feeds)
    .map((d) => d.conversation_id!)
    .sort()
    .join();
  const requested = useRef(places);
  useEffect(() => {
    if (requested.current !== places) void again();
    requested.current = places;
  }, [places]);
  const posts = list?.items ?? [];
  const fresh = useFresh(posts, again);
  const scroll = useScrollMemory('feed');
  const wall = useRef<HTMLDivElement>(null);
  const last = useRef<PostItem>({});
  if (seq) last.current = { conversation_id: conversation, seq };
  const show = () =>
    void again().then(() =>
      requestAnimationFrame(() => {
        fresh.value = [];
        wall.current?.parentElement?.scrollTo({ top: 0 });
        wall.current?.querySelector<HTMLElement>('.post-card .author > button')?.focus({ preventScroll: true }); // Restore focus, because the clicked button was removed.
      }),
    );
  // Viewing the newest post of a tribe or page clears its unread badge. Mark it seen up to the head of the
  // log, because later events may be posts that the user can't see.
  const looked = ({ conversation_id: id = 0, seq: n = 0 }: PostItem) => {
    if (posts.find((p) => p.conversation_id === id)?.seq === n)
      markSeen(id, Math.max(n, listed.current.get(id)?.state?.head ?? 0));
  };
  const ended = list && !list.page.cursor;
  return (
    <section class={first && !tribes.value.length ? 'main-pane' : 'main-pane opened'} aria-label={labels.streams.feed}>
      <Layers conversation={conversation} seq={seq} rights={rights.get(conversation)}>
        <FeedHeader at="feed" />
        <div class="scroll" ref={scroll}>
          <TribeShortcuts />
          <div class="wall" ref={wall}>
            <div class="stack">
              {fresh.value.some((key) => !posts.some((p) => keyOf(p) === key)) && (
                <p class="new-items" role="status">
                  <button class="button main" onClick={show}>
                    <Icon name="send" small />
                    {ofTribes.newPosts}
                  </button>
                </p>
              )}
              {list?.page.partial && (
                <p class="notice">
                  <Icon name="warn" small />
                  {strings.partial}
                </p>
              )}
              {posts.map((p) => (
                <PostLoader
                  key={keyOf(p)}
                  conversation={p.conversation_id!}
                  seq={p.seq!}
                  listed={p}
                  rights={rights.get(p.conversation_id!)}
                  away
                  looked={() => looked(p)}
                  closed={!seq && last.current.conversation_id === p.conversation_id ? last.current.seq : undefined}
                />
              ))}
              {list === undefined && !connected.value && (
                <EmptyState icon="clock" title={t.offline} description={ofTribes.needsConnection} />
              )}
              {ended &&
                (posts.length ? (
                  <p class="small faint feed-end">{strings.theEnd}</p>
                ) : !tribes.value.length ? (
                  <Welcome />
                ) : (
                  <EmptyState icon="write" title={strings.quiet} description={strings.quietDescription}>
                    {discoveryEnabled.value && (
                      <a class="button" href={toTribe('discover')}>
                        {ofTribes.findTribes}
                      </a>
                    )}
                  </EmptyState>
                ))}
              <LoadMore page={list?.page} more={more} />
            </div>
          </div>
        </div>
      </Layers>
    </section>
  );
}

/**
 * useFresh returns the keys of posts published since the feed loaded. They are shown when the user taps
 * "New posts". Inserting them would shift what the user is reading, and all members of a large tribe would fetch
 * each post at once.
 */
function useFresh(posts: readonly PostItem[], again: () => Promise<void>) {
  const keys = useSignal<readonly string[]>([]);
  useNewPosts(
    (id) => feeds(dialog(id)),
    async (where) => {
      if (!dialog(where.conversation_id)?.info?.large && !(await call('Posts.Get', where).catch(() => {}))) return;
      if (posts.length) keys.value = [...keys.value.slice(-98), keyOf(where)];
      else void again();
    },
  );
  return keys;
}

/** TribeShortcuts is the row of links to the user's tribes that phones show above the feed. */
const TribeShortcuts = () =>
  tribes.value.length ? (
    <nav class="avatar-row" aria-label={ofTribes.yourTribes}>
      {tribes.value.map((d) => (
        <a key={d.conversation_id} href={toTribe(d.conversation_id!)}>
          <TribeAvatar tribe={cardOf(d)} size={52} />
          <span class="truncate" dir="auto">
            {d.info?.name}
          </span>
          <Unread dialog={d} />
        </a>
      ))}
    </nav>
  ) : null;
