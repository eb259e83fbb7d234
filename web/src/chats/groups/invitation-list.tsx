// Renders pending invitations as chat list rows.

import { ChatAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { route, toChat } from '../../route.ts';
import { nameOf, person } from '../../store/state.ts';
import { formatShortTime, t } from '../../i18n/index.ts';
import { invitations } from '../../store/invitations.ts';
import { asDialog } from './join.tsx';

export const Invitations = () => (
  <>
    {invitations.value.map(({ conversation_id = 0, by = '', at = 0, to }) => (
      <li key={conversation_id}>
        <a
          href={toChat(conversation_id)}
          aria-current={route.value.at === 'chat' && route.value.conversation === conversation_id ? 'true' : undefined}
          data-item
          tabIndex={-1}
        >
          <ChatAvatar dialog={asDialog(to)} />
          <span class="two-line">
            <span>
              {to.type === 'CHANNEL' && <Icon name="megaphone" small />}
              <b class="name truncate" dir="auto">
                {to.name || t.unnamed}
              </b>
              <time>{formatShortTime(at)}</time>
            </span>
            <span>
              <span class="subtitle truncate" dir="auto">
                {t.invitedBy(nameOf(person(by)))}
              </span>
            </span>
          </span>
        </a>
      </li>
    ))}
  </>
);
