// The preview of a post shared in a chat. The message holds only a reference, so each recipient fetches
// the post.

import type { SharedPost as Address } from '@kith/sdk/types';
import { itemsOf } from '../../store/message-content.ts';
import { useFile } from '../../messaging/files/fetch.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { previewText } from '../../components/text/preview.ts';
import { Origin } from '../../messaging/messages/origin.tsx';
import { toPost } from './common.tsx';
import { authorOf, usePost } from './post.tsx';
import { strings } from './strings.ts';
import { sharedPostContents } from './slots.ts';

export function SharedPost({ conversation_id = 0, seq = 0 }: Address) {
  const [{ value: item }] = usePost(conversation_id, seq);
  const ref = itemsOf(item?.content)[0]?.image?.media?.ref;
  const { url } = useFile(ref?.startsWith('kith-') ? { ref, conversation_id, seq } : undefined, 'small');
  if (!item || item.deleted)
    return item !== undefined ? (
      <p class="shared-preview soft">
        <Icon name="lock" />
        <span class="grow">
          <b>{strings.notForYou}</b>
          <span class="small">{strings.notForYouDescription}</span>
        </span>
      </p>
    ) : null;
  const featureContent = sharedPostContents.first(item);
  if (featureContent) return featureContent;
  return (
    <a class="shared-preview" href={toPost(item)} tabIndex={-1}>
      <span class="grow">
        <span class="author small">
          <PersonAvatar id={item.by ?? ''} size={20} />
          <b class="truncate" dir="auto">
            {[authorOf(item), item.tribe].filter(Boolean).join(' · ')}
          </b>
        </span>
        <span class="line-clamp" dir="auto">
          <Origin of={item} inline />
          {previewText(item)}
        </span>
      </span>
      {url && <img src={url} alt="" />}
    </a>
  );
}
