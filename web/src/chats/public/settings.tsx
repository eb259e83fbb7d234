// Shows a chat's public link.

import type { GetGroupResponse } from '@kith/sdk/types';
import { Copy } from '../../ui/copy.tsx';
import { toUsername } from '../../route.ts';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel } from '../../ui/rows.tsx';
import { openSheet } from '../../ui/sheet.tsx';
import { t } from '../../i18n/index.ts';
import { strings } from './strings.ts';
import { offers } from '../../store/features.ts';
import { publicLink } from '../../api/platform.ts';
import { usersMay } from '../../store/message-limits.ts';

const linkTo = (username: string) => publicLink(toUsername(username));

/** PublicLink is a settings row. In a private chat, only the owner sees it. */
export function PublicLink({ group }: { group: GetGroupResponse }) {
  const editable = group.role === 'OWNER' && !group.tribe_id && usersMay('change_profiles');
  const edit = async () => {
    const { UsernameSheet } = await import('./username.tsx');
    openSheet(() => <UsernameSheet group={group} />);
  };
  if (!group.username)
    return editable && offers('public_chats') ? (
      <li>
        <RowLabel name={strings.private} hint={strings.privateHint} />
        <button class="button little" onClick={edit}>
          {strings.makePublic}
        </button>
      </li>
    ) : null;
  const link = linkTo(group.username);
  return (
    <li>
      <span class="grow">
        <b>{strings.link}</b>
        <br />
        <span class="small soft link">{link}</span>
      </span>
      <Copy key={link} text={link} />
      {editable && (
        <button class="icon" aria-label={`${t.edit}: ${strings.link}`} onClick={edit}>
          <Icon name="write" small />
        </button>
      )}
    </li>
  );
}
