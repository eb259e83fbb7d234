// The privacy settings for inline bots.

import { PersonAvatar } from '../../ui/avatar.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { useInlineBots } from './state.ts';
import { strings } from './strings.ts';

/** AllowedInlineBots lists the bots that the user has allowed, if there are any. */
export function AllowedInlineBots() {
  const { list, setAllowed } = useInlineBots();
  if (!list?.allowed?.length) return null;
  return (
    <>
      <h2>{strings.inlineBots}</h2>
      <Rows>
        {list.allowed.map(({ bot_id = '', username = '', settings }) => (
          <li key={bot_id}>
            <PersonAvatar id={bot_id} size={36} />
            <RowLabel name={settings?.name ?? username} hint={strings.allowedHint(username)} />
            <button class="button little" onClick={() => setAllowed(bot_id, false)}>
              {strings.revoke}
              <span class="sr"> @{username}</span>
            </button>
          </li>
        ))}
      </Rows>
    </>
  );
}
