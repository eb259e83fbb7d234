// A person's page is a tribe of one author: it has the same posts, under their name.

import { useEffect } from 'preact/hooks';
import { chatMenu, markUnread } from '../dialogs/menu.ts';
import { howMany } from '../groups/presence.ts';
import { PersonFace } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { Lazy } from '../ui/lazy.tsx';
import { Mark } from '../ui/badge.tsx';
import { pageOf } from '../people/follows.ts';
import { openPerson } from '../profiles/open.tsx';
import { useFollowed } from '../profiles/presence.ts';
import { toChat, toTribe } from '../route.ts';
import { searchIn } from '../search/state.ts';
import type { Dialog } from '../store/dialog.ts';
import { me, nameOf, person } from '../store/state.ts';
import { overhear } from '../store/sync.ts';
import { t } from '../i18n/all.ts';
import { isAsked, mayLeave, translating } from '../translate/state.ts';
import type { Rights } from './common.tsx';
import { Layers, Wall } from './wall.tsx';
import { say } from './strings.ts';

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

/** AmongChats is what the address of a chat shows for a page. That of a tribe leads on to the tribe. */
export function AmongChats({ dialog: d, seq }: { dialog: Dialog; seq?: number }) {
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
  useFollowed([of], undefined);
  useEffect(() => (d?.info?.large ? overhear(conversation) : undefined), [d?.info?.large]);
  const who = (
    <>
      <PersonFace id={of} size={38} />
      <span class="grow">
        <h1 class="who">
          <span class="cut" dir="auto">
            {name}
          </span>
          <Mark of={person(of)} />
        </h1>
        <p class="small soft cut">
          {!d ? say.publicPosts : of === me.value || person(of).followers ? howMany(d) : say.posts}
        </p>
      </span>
    </>
  );
  return (
    <section class="talk opened" aria-label={name}>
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
            <button class="icon" aria-label={say.searchPosts} onClick={() => searchIn(conversation)}>
              <Icon name="search" />
            </button>
          )}
          {d && of !== me.value && (
            <button
              class="icon"
              aria-label={say.reportPage}
              aria-haspopup="dialog"
              onClick={() =>
                void import('./actions.tsx').then((m) => m.report({ conversation_id: conversation }, true))
              }
            >
              <Icon name="flag" />
            </button>
          )}
          {d ? (
            <button class="icon" aria-label={t.more} aria-haspopup="menu" onClick={(e) => chatMenu(e, d)}>
              <Icon name="more" />
            </button>
          ) : (
            <button class="button" aria-haspopup="dialog" onClick={() => void openPerson(of)}>
              {t.profile}
            </button>
          )}
        </header>
        {d && isAsked(d) && mayLeave(d) && (
          <Lazy load={translating} what="Translating" props={{ conversation }} quiet />
        )}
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
