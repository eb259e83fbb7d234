// Lists the groups shared with another user.

import { useEffect } from 'preact/hooks';
import { titleOf } from '../../store/titles.ts';
import { ChatAvatar } from '../../ui/avatar.tsx';
import { toChat } from '../../route.ts';
import { t } from '../../i18n/index.ts';
import { commonGroups, loadAcquaintances } from '../../store/acquaintances.ts';
import { memberCountLabel } from './presence.ts';

export function CommonGroups({ user }: { user: string }) {
  useEffect(() => void loadAcquaintances(), [user]);
  const groups = commonGroups(user).filter((g) => !g.settings?.hidden);
  if (!groups.length) return null;
  return (
    <>
      <h2>{t.inCommon}</h2>
      <ul class="card rows people">
        {groups.map((g) => (
          <li key={g.conversation_id}>
            <a href={toChat(g.conversation_id!)}>
              <ChatAvatar dialog={g} size={36} />
              <b class="grow truncate" dir="auto">
                {titleOf(g)}
              </b>
              <span class="small soft">{memberCountLabel(g)}</span>
            </a>
          </li>
        ))}
      </ul>
    </>
  );
}
