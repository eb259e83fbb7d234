// The first message of a thread, and the notice that replaces a thread that cannot be shown.

import { useMemo } from 'preact/hooks';
import type { Message } from '@kith/sdk/log';
import type { Dialog } from '../../store/dialog.ts';
import { Icon } from '../../ui/icons.tsx';
import { Bubble } from '../messages/bubble.tsx';
import { strings } from './strings.ts';

/** Root shows the message as to a visitor, because actions such as Reply belong to the chat, which may be covered. */
export function Root({ dialog, message }: { dialog: Dialog; message: Message }) {
  const readOnly = useMemo(() => ({ ...dialog, visitor: true }), [dialog.info]);
  return (
    <section
      class="thread-root scroll"
      aria-label={strings.root}
      tabIndex={0}
      data-protected={dialog.info?.protected || undefined}
    >
      <Bubble dialog={readOnly} message={message} named />
    </section>
  );
}

export function Unavailable({ title = strings.unavailable, why = strings.unavailableWhy }) {
  return (
    <div class="empty-state grow pad" role="status">
      <Icon name="thread" />
      <h2>{title}</h2>
      <p class="small soft">{why}</p>
    </div>
  );
}
