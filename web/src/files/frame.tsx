// The room of a message's files. It is part of the first load, so that no text moves when what
// fills it has been loaded.

import type { Content } from '../api/types.gen.ts';
import { Lazy } from '../ui/lazy.tsx';
import { MessageText } from '../messages/message-text.tsx';
import type { Message } from '../store/log.ts';
import type { OutboxItem } from '../store/outbox.ts';
import { captionOf, itemsOf, layout } from './content.ts';

/** frameOf returns the class and the style of the bubble. */
export function frameOf(content: Content) {
  const items = itemsOf(content);
  if (!items.length) return { kind: 'filed' };
  const { width, ratio } = layout(items, Boolean(captionOf(content)));
  return { kind: 'media', style: { '--width': `${width}px`, '--ratio': ratio } };
}

/** AttachmentProps is a message that the server has, or one that is on its way. */
export interface AttachmentProps {
  content: Content;
  conversation: number;
  message?: Message;
  sending?: OutboxItem;
}

const load = () => import('./attachment.tsx');

export function AttachmentFrame(carrier: AttachmentProps) {
  const text = captionOf(carrier.content);
  return (
    <>
      <div class="room">
        <Lazy load={load} what="Attachment" props={carrier} quiet />
      </div>
      {text && <MessageText said={{ text }} />}
    </>
  );
}
