// The line above a composer that says who is typing.

import type { ComponentChildren } from 'preact';
import { kith } from '../../api/client.ts';
import { t } from '../../i18n/index.ts';
import { nameOf, person } from '../../store/state.ts';

export function TypingIndicator({ conversation, children }: { conversation: number; children?: ComponentChildren }) {
  const names = kith.state.typingIn(conversation).map((id) => nameOf(person(id)).split(' ')[0]!);
  return (
    <p class="typing" role="status">
      {names.length > 0 && (
        <>
          <span class="dots">
            <i />
            <i />
            <i />
          </span>
          {t.areTyping(names)}
        </>
      )}
      {children}
    </p>
  );
}
