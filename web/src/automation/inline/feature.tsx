// Inline bots, which answer a query that starts with their @username.

import { composerPanels } from '../../slots/chat.ts';
import { privacySections } from '../../slots/settings.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { isThread } from '../../store/threads.ts';
import { Lazy } from '../../ui/lazy.tsx';

composerPanels.add((dialog, text) => {
  const conversation = dialog.conversation_id!;
  return (
    text[0] === '@' &&
    !isEncrypted(conversation) &&
    !isThread(dialog) && (
      <Lazy load={() => import('./panel.tsx')} name="InlinePanel" props={{ conversation, text }} quiet />
    )
  );
});

privacySections.add(() => <Lazy load={() => import('./settings.tsx')} name="AllowedInlineBots" quiet />);
