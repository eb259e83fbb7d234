// The room of a message's files. It is part of the first load, so that no text moves when what
// fills it has been loaded.

import type { Content } from '../api/types.gen.ts';
import { Lazy } from '../ui/lazy.tsx';
import { Words } from '../messages/message-text.tsx';
import type { Message } from '../store/log.ts';
import type { Sending } from '../store/outbox.ts';
import { captionOf, itemsOf, layout } from './content.ts';

/** frameOf returns the class and the style of the bubble. */
export function frameOf(content: Content) {
  const items = itemsOf(content);
  if (!items.length) return { kind: 'filed' };
  const { width, ratio } = layout(items, Boolean(captionOf(content)));
  return { kind: 'media', style: { '--width': `${width}px`, '--ratio': ratio } };
}

/** Carrier is a message that the server has, or one that is on its way. */
export interface Carrier {
  content: Content;
  conversation: number;
  message?: Message;
  sending?: Sending;
}

const load = () => import('./attachment.tsx');

export function Carried(carrier: Carrier) {
  const text = captionOf(carrier.content);
  return (
    <>
      <div class="room">
        <Lazy load={load} what="Inside" props={carrier} quiet />
      </div>
      {text && <Words said={{ text }} />}
    </>
  );
}
