// The placeholder of a deleted post, which stays while the post has comments or album items.

import type { PostItem } from '@kith/sdk/types';
import type { ComponentChildren } from 'preact';
import { t } from '../../i18n/index.ts';
import { navigate } from '../../route.ts';
import { enqueue } from '../../store/outbox.ts';
import { Icon } from '../../ui/icons.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { makeTabbable, toList, toPost, type Rights } from './common.tsx';
import { deletedPostContents } from './slots.ts';
import { strings } from './strings.ts';

interface Props {
  item: PostItem;
  renew: () => Promise<void>;
  rights?: Rights;
  isOpen: boolean;
  children: ComponentChildren; // The comments, or their summary.
}

export function DeletedPost({ item, renew, rights, isOpen, children }: Props) {
  const { conversation_id = 0, seq = 0, comments = 0 } = item;
  const removeRest = () => {
    if (isOpen) navigate(toList(item));
    enqueue('Messages.Revoke', { conversation_id, seq, with_replies: true }).then(renew, () => {}); // The outbox shows the error.
  };
  return (
    <article class="card post-card" aria-label={strings.postDeleted} {...makeTabbable}>
      <header>
        <p class="grow soft">{strings.postDeleted}</p>
        {rights?.includes('DELETE_MESSAGES') && (
          <button
            class="icon"
            aria-label={strings.deleteRest}
            title={strings.deleteRest}
            onClick={() => confirm(t.deleteForAllAsk, strings.deleteRestDescription, t.delete, removeRest)}
          >
            <Icon name="bin" />
          </button>
        )}
      </header>
      {deletedPostContents.first(item, isOpen)}
      {!isOpen && comments > 0 && (
        <footer>
          <a class="button subtle" href={toPost(item)}>
            <Icon name="chats" />
            {t.commentCount(comments)}
          </a>
        </footer>
      )}
      {children}
    </article>
  );
}
