// What the screens of tribes and pages share.

import type { ComponentChildren, RefObject } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import type { Image, PostItem, RightKind } from '../api/types.gen.ts';
import { useFile } from '../files/fetch.ts';
import { Avatar, hue, PersonAvatar } from '../ui/avatar.tsx';
import { Icon, type IconName } from '../ui/icons.tsx';
import { openPerson } from '../profiles/open.tsx';
import { route, toChat, toTribe } from '../route.ts';
import { dialog } from '../store/state.ts';
import './tribes.css';

/** Rights are what the person may do where a post stands. A stranger has none. */
export type Rights = readonly RightKind[];

/** media are the types of files that they can put into a post. */
export const media = (rights: Rights) => (rights.includes('SEND_VIDEOS') ? 'image/*,video/*' : 'image/*');

const inFeed = () => route.value.at === 'tribes' && (route.value.path[0] ?? 'feed') === 'feed';

/** toPost is the address of a post. In the feed it opens above the others, and that of a page which the person follows beside their chats. */
export const toPost = ({ conversation_id = 0, seq = 0 }: PostItem) =>
  inFeed()
    ? toTribe('feed', conversation_id, seq)
    : (dialog(conversation_id)?.info?.page_of ? toChat : toTribe)(conversation_id, seq);

/** toList is where an open post leads back to. */
export const toList = (item: PostItem) => (inFeed() ? toTribe('feed') : toWall(item));

/** toWall is the address of the posts among which a post stands, or of those with a hashtag. */
export function toWall({ conversation_id = 0, page_of }: PostItem, tag?: string): string {
  if (!page_of) return tag ? toTribe(conversation_id, 'tag', tag) : toTribe(conversation_id);
  return tag ? toTribe('of', page_of, tag) : dialog(conversation_id) ? toChat(conversation_id) : toTribe('of', page_of);
}

/** errorMessage is what the server has said, as a sentence of its own. */
export const errorMessage = (said: string) => said.replace(/^./u, (first) => first.toUpperCase());

/** makeTabbable lets Tab stop at all that is in a post. In a chat the same links and buttons are reached by arrows. */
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

/** Cover shows `instead` if there is one: an image that is still on this device. */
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

/** AuthorAvatar is the face of an author. The keyboard has their name for the same. */
export const AuthorAvatar = ({ id = '', size }: { id?: string; size: number }) => (
  <button
    class="whose"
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
  says,
  children,
}: {
  icon: IconName;
  title: string;
  says?: string;
  children?: ComponentChildren;
}) => (
  <div class="nothing">
    <Icon name={icon} />
    <h2 dir="auto">{title}</h2>
    {says && <p class="small soft">{says}</p>}
    {children}
  </div>
);

/** LoadMore ends a list, and asks for more when it comes near the screen. */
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
  return <div class="edge-of" ref={end} />;
}

/** keepFocus gives the keyboard a place when the link or the button that had it is gone. Of those that fit, some are only shown on phones. */
export const keepFocus = (selector: string) =>
  void requestAnimationFrame(() => {
    for (const el of document.querySelectorAll<HTMLElement>(selector))
      if (document.activeElement === document.body) el.focus({ preventScroll: true });
  });
