// Reserves space for a message's attachments. It is in the initial bundle, so that the layout does not
// shift when the attachment code loads.

import type { Content } from '@kith/sdk/types';
import { Lazy } from '../../ui/lazy.tsx';
import { MessageText, type TextActions } from '../../components/text/message-text.tsx';
import type { Message } from '@kith/sdk/log';
import type { OutboxItem } from '../../store/outbox.ts';
import { captionOf, itemsOf, layout, textOf } from '../../store/message-content.ts';

/** frameOf returns the CSS class and style for a bubble with attachments. */
export function frameOf(content: Content) {
  const items = itemsOf(content);
  if (!items.length) return { kind: 'with-file' };
  const { width, ratio } = layout(items, Boolean(captionOf(content)));
  return { kind: 'media', style: { '--width': `${width}px`, '--ratio': ratio } };
}

/** AttachmentProps describes either a sent message (`message`) or a pending one (`sending`). */
export interface AttachmentProps {
  content: Content;
  conversation: number;
  message?: Message;
  sending?: OutboxItem;
}

const load = () => import('./attachment.tsx');

export function AttachmentFrame(carrier: AttachmentProps & TextActions) {
  const caption = textOf(carrier.content);
  return (
    <>
      <div class="room">
        <Lazy load={load} name="Attachment" props={carrier} quiet />
      </div>
      {caption.text && <MessageText said={caption} onCommand={carrier.onCommand} />}
    </>
  );
}
