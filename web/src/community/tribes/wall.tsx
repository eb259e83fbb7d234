// The post list of a tribe or page: pinned posts, then the rest from newest to oldest. An open post
// overlays the list.

import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import { openFilePicker } from '../../components/file-picker.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { fetchPins, pins } from '../../messaging/messages/pins.tsx';
import { markSeen } from '../../messaging/messages/read-marker.ts';
import type { Dialog } from '../../store/dialog.ts';
import { pendingMessages } from '../../store/pending-messages.ts';
import { dialog, me } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { affectsVisibility, useNewPosts, usePagedQuery, usePendingItems } from '../../store/queries.ts';
import { LoadMore, media, EmptyState, toWall, type Rights } from './common.tsx';
import { PostLoader, UnsentPost } from './post.tsx';
import type { EditorOptions } from './editor.tsx';
import { strings } from './strings.ts';
import { newPostButtons } from './slots.ts';

interface Props {
  conversation: number; // 0 for a page that the user doesn't follow.
  page?: string; // The user ID of the page's owner. Unset for tribes.
  rights: Rights;
  tag?: string;
  opened?: number; // The seq of the open post, if any.
  banned?: boolean; // Hides the empty state, because a banned user gets an empty list even if there are posts.
}

export function Wall({ conversation, page, rights, tag: hashtag, opened, banned }: Props) {
  const d = dialog(conversation);
  const { list, again, more } = usePagedQuery(
    (cursor) =>
      page
        ? call('Posts.OfPerson', { user_id: page, cursor, hashtag })
        : call('Posts.List', { conversation_id: conversation, cursor, hashtag }),
    (r) => r.posts,
    (event) =>
      affectsVisibility(event, conversation) ||
      (!conversation && event.type === 'AccessChanged') ||
      (event.type === 'PostChanged' && event.conversation === conversation && !d?.info?.large), // The post's audience may now include the user.
  );
  const posts = list?.items ?? [];
  const waiting = usePendingItems(hashtag ? [] : pendingMessages(conversation), again);
  const pinned = d && !hashtag ? pins(conversation).value.flatMap((p) => p.message?.seq ?? []) : [];
  const fresh = useFresh(hashtag ? undefined : d, posts[0]?.seq ?? 0, again);
  const [end, last] = [useRef<HTMLDivElement>(null), useRef<number>(undefined)];
  last.current = opened ?? last.current;
  useEffect(() => {
    if (d && connected.value && !hashtag) void fetchPins(conversation);
  }, [Boolean(d), connected.value]);
  useEffect(() => {
    if (d && list && !hashtag && !opened && !fresh.n) markSeen(conversation, d.state?.head ?? 0);
  }, [d?.state?.head, d?.state?.unread, list, opened, fresh.n]);
  const one = (seq: number) => {
    const listed = posts.find((p) => p.seq === seq);
    return (
      <PostLoader
        key={seq}
        conversation={listed?.conversation_id ?? conversation}
        seq={seq}
        listed={listed}
        rights={rights}
        pinned={pinned.includes(seq)}
        closed={opened ? undefined : last.current}
      />
    );
  };
  const show = () =>
    void fresh.show().then(() =>
      requestAnimationFrame(() => {
        end.current?.closest('.scroll')?.scrollTo({ top: 0 });
        end.current?.parentElement
          ?.querySelector<HTMLElement>('.post-card .author > button')
          ?.focus({ preventScroll: true }); // Restore focus, because the clicked button was removed.
      }),
    );
  const writes = d && rights.includes('SEND');
  return (
    <>
      {hashtag ? (
        <header class="heading">
          <a class="icon" href={toWall({ conversation_id: conversation, page_of: page })} aria-label={t.back}>
            <Icon name="back" />
          </a>
          <h2 dir="auto">#{hashtag}</h2>
        </header>
      ) : (
        writes && <Prompt dialog={d} rights={rights} />
      )}
      {fresh.n > 0 && (
        <p class="new-items" role="status">
          <button class="button main" onClick={show}>
            <Icon name="send" small />
            {d?.info?.large ? strings.newPosts : strings.nNewPosts(fresh.n)}
          </button>
        </p>
      )}
      {waiting.toReversed().map((s) => (
        <UnsentPost key={s.id} sending={s} page={page} />
      ))}
      {list && [...new Set([...pinned, ...posts.map((p) => p.seq!)])].map(one)}
      {list === undefined && !connected.value && (
        <EmptyState icon="clock" title={t.offline} description={strings.needsConnection} />
      )}
      {(list === null || (list && !list.page.cursor)) && !posts.length && !waiting.length && !banned && (
        <EmptyState
          icon={hashtag ? 'search' : 'write'}
          title={hashtag ? t.nothingFound : d ? strings.noPosts : strings.noPublicPosts}
          description={
            hashtag
              ? undefined
              : writes
                ? strings.writeFirst
                : d
                  ? undefined
                  : page
                    ? strings.followToRead
                    : strings.joinToRead
          }
        />
      )}
      <LoadMore page={list?.page} more={more} end={end} />
    </>
  );
}

/**
 * useFresh counts the posts published since the list loaded. They appear only when the user taps "New
 * posts", so the list doesn't shift during reading.
 */
function useFresh(d: Dialog | undefined, newest: number, again: () => Promise<void>) {
  const seqs = useSignal<readonly number[]>([]);
  useNewPosts(
    (id) => id === d?.conversation_id,
    async (where) => {
      // Fetch the post to check that the user can see it. Skip the check in large tribes, where thousands
      // of clients would fetch at once.
      const got = d!.info?.large
        ? {}
        : await call('Posts.Get', where).then(
            (r) => r.post,
            () => undefined,
          );
      if (!got) return;
      if (!newest || got.by === me.value) void again();
      else seqs.value = [...seqs.value.slice(-98), where.seq];
    },
  );
  const show = async () => {
    const before = seqs.value;
    await again();
    seqs.value = seqs.value.filter((seq) => !before.includes(seq));
  };
  return { n: seqs.value.filter((seq) => seq > newest).length, show };
}

function Prompt({ dialog: d, rights }: { dialog: Dialog; rights: Rights }) {
  const write = (begin?: EditorOptions) =>
    void import('./editor.tsx').then((m) => void m.openPostEditor(d, rights, begin));
  const adding = rights.includes('SEND_VIDEOS') ? strings.addMedia : strings.addImages;
  return (
    <div class="card prompt">
      <button class="grow" aria-haspopup="dialog" onClick={() => write()}>
        <PersonAvatar id={me.value} size={36} />
        {d.info?.page_of ? strings.writeOnPage : strings.writeToTribe}
      </button>
      {rights.includes('SEND_IMAGES') && (
        <button
          class="icon"
          aria-label={adding}
          title={adding}
          onClick={() => openFilePicker(media(rights), true, (files) => write({ files }))}
        >
          <Icon name="photo" />
        </button>
      )}
      {newPostButtons.render(d, rights)}
      {rights.includes('SEND_POLLS') && (
        <button class="icon" aria-label={t.newPoll} title={t.newPoll} onClick={() => write({ poll: true })}>
          <Icon name="poll" />
        </button>
      )}
    </div>
  );
}

/**
 * Layers overlays the open post on its list, which stays mounted to keep its scroll position. `up`
 * overrides the Back button's URL when the list isn't the main post list.
 */
export function Layers({
  conversation,
  seq,
  rights,
  up,
  children,
}: {
  conversation: number;
  seq?: number;
  rights?: Rights;
  up?: string;
  children?: ComponentChildren;
}) {
  return (
    <div class="layers">
      {children && (
        <div class="layer" inert={Boolean(seq)}>
          {children}
        </div>
      )}
      {seq ? (
        <Lazy
          key={`${conversation} ${seq}`}
          load={() => import('./thread.tsx')}
          name="OpenPost"
          props={{ conversation, seq, rights, up }}
        />
      ) : null}
    </div>
  );
}
