// Components and helpers shared by the tribe and page screens.

import type { ComponentChildren, RefObject } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import type { Image, PostItem, RightKind } from '@kith/sdk/types';
import { useFile } from '../../messaging/files/fetch.ts';
import { Avatar, hue, PersonAvatar } from '../../ui/avatar.tsx';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { route, toChat, toTribe } from '../../route.ts';
import { dialog } from '../../store/state.ts';
import { openPerson } from '../../slots/people.ts';
import './tribes.css';

/** Rights are the user's permissions in a tribe or page. The list is empty for non-members. */
export type Rights = readonly RightKind[];

/** media returns the MIME types that the user may attach to a post, for the file picker. */
export const media = (rights: Rights) => (rights.includes('SEND_VIDEOS') ? 'image/*,video/*' : 'image/*');

const inFeed = () => route.value.at === 'tribes' && (route.value.path[0] ?? 'feed') === 'feed';

/**
 * toPost returns a post's URL. From the feed, the post opens over the feed. Elsewhere, posts on followed
 * pages open in the Chats tab, and other posts in the Tribes tab.
 */
export const toPost = ({ conversation_id = 0, seq = 0 }: PostItem) =>
  inFeed()
    ? toTribe('feed', conversation_id, seq)
    : (dialog(conversation_id)?.info?.page_of ? toChat : toTribe)(conversation_id, seq);

/** toList returns the URL for an open post's Back button. */
export const toList = (item: PostItem) => (inFeed() ? toTribe('feed') : toWall(item));

/** toWall returns the URL of the tribe or page that contains a post, optionally filtered by hashtag. */
export function toWall({ conversation_id = 0, page_of }: PostItem, tag?: string): string {
  if (!page_of) return tag ? toTribe(conversation_id, 'tag', tag) : toTribe(conversation_id);
  return tag ? toTribe('of', page_of, tag) : dialog(conversation_id) ? toChat(conversation_id) : toTribe('of', page_of);
}

/**
 * makeTabbable adds every link and button in a post to the tab order. These components default to tabindex
 * -1 because chats navigate them with the arrow keys.
 */
export const makeTabbable = {
  onFocusIn({ currentTarget }: FocusEvent & { currentTarget: HTMLElement }) {
    for (const el of currentTarget.querySelectorAll<HTMLElement>(':is(a, button)[tabindex="-1"]:not([aria-hidden])'))
      el.tabIndex = 0;
  },
};

interface CoverInfo {
  conversation_id?: number;
  name?: string;
  cover?: Image;
}

const useCover = ({ conversation_id, cover }: CoverInfo, size: 'small' | 'medium') =>
  useFile(cover && { ref: cover.media?.ref, conversation_id }, size).url;

export function TribeAvatar({ tribe, size }: { tribe: CoverInfo; size?: number }) {
  const url = useCover(tribe, 'small');
  return (
    <Avatar id={tribe.conversation_id!} name={tribe.name ?? ''} size={size} shape="tribe">
      {url && <img class="own" src={url} alt="" />}
    </Avatar>
  );
}

/**
 * Cover shows a tribe's cover image. `instead` overrides it with the URL of a local image that hasn't been
 * uploaded yet.
 */
export function Cover({
  tribe,
  instead,
  children,
}: {
  tribe: CoverInfo;
  instead?: string;
  children?: ComponentChildren;
}) {
  const url = useCover(tribe, 'medium');
  return (
    <span class="cover" style={{ '--h': hue(tribe.conversation_id ?? 4) }}>
      {(instead ?? url) && <img src={instead ?? url} alt="" />}
      {children}
    </span>
  );
}

/**
 * AuthorAvatar opens the author's profile on click. It is left out of the tab order because the author's
 * name does the same.
 */
export const AuthorAvatar = ({ id = '', size }: { id?: string; size: number }) => (
  <button
    class="author-avatar"
    tabIndex={-1}
    aria-hidden="true"
    onClick={() => {
      if (id) void openPerson(id);
    }}
  >
    <PersonAvatar id={id} size={size} />
  </button>
);

export const EmptyState = ({
  icon,
  title,
  description,
  children,
}: {
  icon: IconName;
  title: string;
  description?: string;
  children?: ComponentChildren;
}) => (
  <div class="empty-state">
    <Icon name={icon} />
    <h2 dir="auto">{title}</h2>
    {description && <p class="small soft">{description}</p>}
    {children}
  </div>
);

/** LoadMore is an infinite scroll sentinel. It calls `more` when it nears the viewport. */
export function LoadMore({
  page,
  more,
  end: given,
}: {
  page?: { cursor?: string };
  more: () => unknown;
  end?: RefObject<HTMLDivElement | null>;
}) {
  const own = useRef<HTMLDivElement>(null);
  const end = given ?? own;
  useEffect(() => {
    if (!page?.cursor) return;
    const watch = new IntersectionObserver(
      (all) => {
        if (all.at(-1)!.isIntersecting) {
          watch.disconnect();
          void more();
        }
      },
      { root: end.current!.closest('.scroll'), rootMargin: '100% 0px' },
    );
    watch.observe(end.current!);
    return () => watch.disconnect();
  }, [page]);
  return <div class="scroll-sentinel" ref={end} />;
}

/**
 * keepFocus focuses an element matching `selector` if the focused element was removed. It tries each match
 * in turn, because some are visible only on phones.
 */
export const keepFocus = (selector: string) =>
  void requestAnimationFrame(() => {
    for (const el of document.querySelectorAll<HTMLElement>(selector))
      if (document.activeElement === document.body) el.focus({ preventScroll: true });
  });
