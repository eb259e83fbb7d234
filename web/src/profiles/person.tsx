// Who somebody is: what they say about themselves, whether they are there, and what one can do.

import type { ComponentChildren } from 'preact';
import { open } from '../api/socket.ts';
import { directWith, openDirect } from '../dialogs/direct.ts';
import { Face, PersonFace } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { Mark, type Marked } from '../ui/badge.tsx';
import { closeSheet, Sheet } from '../ui/sheet.tsx';
import { Follows } from '../people/followers.tsx';
import { Ways } from '../people/actions.tsx';
import { say } from '../people/strings.ts';
import { go, route, toSettings } from '../route.ts';
import { me, nameOf, ownName, person, type Person as Known } from '../store/state.ts';
import { t } from '../i18n/all.ts';
import { genderOf } from './gender.ts';
import { useFollowed, whetherThere } from './presence.ts';

export function Person({ id }: { id: string }) {
  const p = person(id);
  const direct = directWith(id);
  useFollowed([id], direct?.conversation_id ?? (route.value.at === 'chat' ? route.value.conversation : undefined));
  const leave = (act: () => void) => () => {
    closeSheet();
    act();
  };
  return (
    <Sheet title={t.profile}>
      <div class="scroll">
        <Portrait person={p}>
          {p.gone ? null : id === me.value ? (
            <button class="button" onClick={leave(() => go(toSettings('profile')))}>
              <Icon name="write" small />
              {t.changeProfile}
            </button>
          ) : (
            <button class="button main" disabled={!direct && !open.value} onClick={leave(() => void openDirect(id))}>
              <Icon name="chats" small />
              {p.assistant ? t.ask : direct || p.may_write ? t.message : say.sendRequest}
            </button>
          )}
        </Portrait>
        {id !== me.value && !p.gone && (
          <ul class="rows ways">
            <Ways id={id} />
          </ul>
        )}
      </div>
    </Sheet>
  );
}

/** Portrait is how somebody looks to whom this card was given. */
export function Portrait({ person: p, children }: { person: Known; children?: ComponentChildren }) {
  const there = whetherThere(p.presence);
  const name = nameOf(p);
  const mark = p.mark as Marked | undefined;
  return (
    <div class="profile">
      {p.gone ? (
        <PersonFace id={p.user_id} size={88} />
      ) : (
        <Face id={p.user_id} name={name} picture={p.avatar} size={88} />
      )}
      <h2 dir="auto">{name}</h2>
      {ownName(p) !== name && (
        <p class="small soft" dir="auto">
          {say.ownName(ownName(p))}
        </p>
      )}
      {p.username && <p class="small soft">@{p.username}</p>}
      {mark && (
        <p class="small says-mark">
          <Mark of={p} />
          {say.marks[mark]}
        </p>
      )}
      {p.phone_number && (
        <p class="small">
          <a dir="ltr" href={`tel:${p.phone_number}`}>
            {p.phone_number}
          </a>
        </p>
      )}
      {p.gender && (
        <p class="small soft" dir="auto">
          {genderOf(p.gender)}
        </p>
      )}
      {p.bio && (
        <p class="bio" dir="auto">
          {p.bio}
        </p>
      )}
      {there && !p.assistant && <p class="chip">{there}</p>}
      {!p.gone && !p.assistant && <Follows person={p} />}
      {children}
    </div>
  );
}
