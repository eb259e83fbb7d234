// A user's profile sheet, with their details, presence and available actions.

import type { ComponentChildren } from 'preact';
import { connected } from '../../api/socket.ts';
import { mayMessage, directWith, openDirect } from '../../store/directs.ts';
import { Avatar, PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { UserBadge, type BadgeKind } from '../../ui/badge.tsx';
import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import { FollowCounts } from './followers.tsx';
import { PersonActions } from './actions.tsx';
import { strings } from './strings.ts';
import { navigate, route, toSettings } from '../../route.ts';
import { me, nameOf, ownName, person, type Person as Known } from '../../store/state.ts';
import { isBot } from '../../store/dialog.ts';
import { t } from '../../i18n/index.ts';
import { genderOf } from '../../i18n/gender.ts';
import { usePresence, presenceLabel } from '../../store/presence.ts';
import { usersMay } from '../../store/message-limits.ts';

export function Person({ id }: { id: string }) {
  const p = person(id);
  const direct = directWith(id);
  usePresence([id], direct?.conversation_id ?? (route.value.at === 'chat' ? route.value.conversation : undefined));
  const leave = (act: () => void) => () => {
    closeSheet();
    act();
  };
  return (
    <Sheet title={t.profile}>
      <div class="scroll">
        <ProfileHeader person={p}>
          {p.gone
            ? null
            : id === me.value
              ? usersMay('change_profiles') && (
                  <button class="button" onClick={leave(() => navigate(toSettings('profile')))}>
                    <Icon name="write" small />
                    {t.changeProfile}
                  </button>
                )
              : mayMessage(id) && (
                  <button
                    class="button main"
                    disabled={!direct && !connected.value}
                    onClick={leave(() => void openDirect(id))}
                  >
                    <Icon name="chats" small />
                    {p.assistant ? t.ask : direct || p.may_write || isBot(id) ? t.message : strings.sendMessageRequest}
                  </button>
                )}
        </ProfileHeader>
        {id !== me.value && !p.gone && (
          <ul class="rows person-actions">
            <PersonActions id={id} />
          </ul>
        )}
      </div>
    </Sheet>
  );
}

/** ProfileHeader renders the avatar, name and other fields of a user's card. */
export function ProfileHeader({ person: p, children }: { person: Known; children?: ComponentChildren }) {
  const presence = presenceLabel(p);
  const name = nameOf(p);
  const mark = p.mark as BadgeKind | undefined;
  return (
    <div class="profile">
      {p.gone ? (
        <PersonAvatar id={p.user_id} size={88} />
      ) : (
        <Avatar id={p.user_id} name={name} image={p.avatar} size={88} />
      )}
      <h2 dir="auto">{name}</h2>
      {ownName(p) !== name && (
        <p class="small soft" dir="auto">
          {strings.ownName(ownName(p))}
        </p>
      )}
      {p.username && <p class="small soft">@{p.username}</p>}
      {mark && (
        <p class="small badge-description">
          <UserBadge of={p} />
          {strings.marks[mark]}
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
      {presence && !p.assistant && <p class="chip">{presence}</p>}
      {!p.gone && !p.assistant && !isBot(p.user_id) && <FollowCounts person={p} />}
      {children}
    </div>
  );
}
