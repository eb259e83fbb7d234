// Renders a search result or recommendation from its public information.

import type { DiscoveryItem } from '@kith/sdk/types';
import { MeetupRow } from '../meetups/row.tsx';
import { Avatar, GroupAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { UserBadge } from '../../ui/badge.tsx';
import { toChat, toTribe } from '../../route.ts';
import { nameOf } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { TribeAvatar } from '../tribes/common.tsx';
import { PostLoader } from '../tribes/post.tsx';
import { strings as ofTribes } from '../tribes/strings.ts';
import { strings } from './strings.ts';

export const keyOf = (f: DiscoveryItem) => f.person?.user_id ?? `${f.conversation_id} ${f.seq ?? 0}`;

export function DiscoveryResult({ what: f }: { what: DiscoveryItem }) {
  const { conversation_id: id = 0, person: p, members = 0 } = f;
  if (f.meetup)
    return (
      <div class="card found-event">
        <MeetupRow item={f.meetup} away />
      </div>
    );
  if (f.post) return <PostLoader conversation={id} seq={f.post.seq!} listed={f.post} away />;
  const name = p ? nameOf({ ...p, user_id: p.user_id! }) : f.name!;
  const [to, face, facts] = p
    ? [
        toTribe('of', p.user_id!),
        <Avatar id={p.user_id!} name={name} image={p.avatar} size={52} />,
        [p.username ? `@${p.username}` : strings.kind.PAGE, p.followers && t.followers(p.followers)],
      ]
    : f.kind === 'CHANNEL' || f.kind === 'GROUP'
      ? [
          toChat(id),
          <GroupAvatar group={f} size={52} />,
          f.kind === 'GROUP' ? [strings.group, t.members(members)] : [strings.kind.CHANNEL, t.subscribers(members)],
        ]
      : [
          toTribe(id),
          <TribeAvatar tribe={f} size={52} />,
          [strings.kind.TRIBE, t.members(members), ofTribes.joinedBy[f.join_rule ?? 'INVITED']],
        ];
  const about = p?.bio ?? f.description;
  return (
    <article class="card discovery-result" aria-label={name}>
      {face}
      <div class="grow">
        <h2>
          <a class="truncate" dir="auto" href={to}>
            {name}
          </a>
          {p && <UserBadge of={p} />}
          {f.joined && (
            <span class="chip on">
              <Icon name="check" small />
              {strings.joined}
            </span>
          )}
        </h2>
        <p class="small soft">{facts.filter(Boolean).join(' · ')}</p>
        {about && (
          <p class="line-clamp" dir="auto">
            {about}
          </p>
        )}
        {f.tags && (
          <p class="topics">
            {f.tags.map((tag) => (
              <a key={tag} class="chip" href={toTribe('discover', tag)}>
                <span class="truncate" dir="auto">
                  {tag}
                </span>
              </a>
            ))}
          </p>
        )}
      </div>
    </article>
  );
}
