// A user's page. It works like a tribe with a single author, and uses the same post components.

import { useEffect } from 'preact/hooks';
import { openChatMenu } from '../../chats/dialogs/open-menu.ts';
import { markUnread } from '../../store/chat-settings.ts';
import { memberCountLabel } from '../../chats/groups/presence.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { report } from '../../slots/reports.ts';
import { Icon } from '../../ui/icons.tsx';
import { UserBadge } from '../../ui/badge.tsx';
import { pageOf } from '../../store/follows.ts';
import { usePresence } from '../../store/presence.ts';
import { toChat, toTribe } from '../../route.ts';
import { searchIn } from '../../store/search.ts';
import type { Dialog } from '../../store/dialog.ts';
import { me, nameOf, person } from '../../store/state.ts';
import { watchConversation } from '../../store/sync.ts';
import { t } from '../../i18n/index.ts';
import { openPerson } from '../../slots/people.ts';
import { pageNotices } from '../../slots/posts.ts';
import type { Rights } from './common.tsx';
import { Layers, Wall } from './wall.tsx';
import { strings } from './strings.ts';

const owners: Rights = [
  'SEND',
  'SEND_IMAGES',
  'SEND_VIDEOS',
  'SEND_POLLS',
  'SEND_LINKS',
  'REACT',
  'PIN',
  'DELETE_MESSAGES',
  'ADD_TO_ALBUMS',
];
const followers: Rights = ['REACT'];

/**
 * PageInChats renders a page that was opened through a chat URL. If the conversation is a tribe, it
 * redirects to the tribe's screen.
 */
export function PageInChats({ dialog: d, seq }: { dialog: Dialog; seq?: number }) {
  const [id, of] = [d.conversation_id!, d.info?.page_of];
  useEffect(() => {
    if (of) markUnread(d, false);
    else location.replace(seq ? toTribe(id, seq) : toTribe(id));
  }, [id]);
  return of ? <Page key={of} of={of} seq={seq} up="#/" /> : null;
}

export function Page({ of, seq, tag, up }: { of: string; seq?: number; tag?: string; up: string }) {
  const d = pageOf(of);
  const [conversation, name] = [d?.conversation_id ?? 0, nameOf(person(of))];
  const rights = !d ? [] : of === me.value ? owners : followers;
  usePresence([of], undefined);
  useEffect(() => (d?.info?.large ? watchConversation(conversation) : undefined), [d?.info?.large]);
  const who = (
    <>
      <PersonAvatar id={of} size={38} />
      <span class="grow">
        <h1 class="headline">
          <span class="truncate" dir="auto">
            {name}
          </span>
          <UserBadge of={person(of)} />
        </h1>
        <p class="small soft truncate">
          {!d ? strings.publicPosts : of === me.value || person(of).followers ? memberCountLabel(d) : strings.posts}
        </p>
      </span>
    </>
  );
  return (
    <section class="main-pane opened" aria-label={name}>
      <Layers conversation={conversation} seq={seq} rights={rights}>
        <header class="bar">
          <a class="icon up" href={up} aria-label={t.back}>
            <Icon name="back" />
          </a>
          {d ? (
            <a class="title grow" href={toChat(conversation, 'details')}>
              {who}
            </a>
          ) : (
            <div class="title grow">{who}</div>
          )}
          {d && (
            <button class="icon" aria-label={strings.searchPosts} onClick={() => searchIn(conversation)}>
              <Icon name="search" />
            </button>
          )}
          {of !== me.value && (
            <button
              class="icon"
              aria-label={strings.reportPage}
              aria-haspopup="dialog"
              onClick={() => report(d ? { conversation_id: conversation } : { user_id: of }, { author: of })}
            >
              <Icon name="flag" />
            </button>
          )}
          {d ? (
            <button class="icon" aria-label={t.more} aria-haspopup="menu" onClick={(e) => openChatMenu(e, d)}>
              <Icon name="more" />
            </button>
          ) : (
            <button class="button" aria-haspopup="dialog" onClick={() => void openPerson(of)}>
              {t.profile}
            </button>
          )}
        </header>
        {d && pageNotices.render(d)}
        <div class="scroll">
          <div class="wall">
            <div class="stack">
              <Wall
                key={`${conversation} ${tag}`}
                conversation={conversation}
                page={of}
                rights={rights}
                tag={tag}
                opened={seq}
              />
            </div>
          </div>
        </div>
      </Layers>
    </section>
  );
}
