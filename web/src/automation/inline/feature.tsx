// Inline bots, which answer a query that starts with their @username.

import { withStrings } from '../../i18n/strings.ts';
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
      <Lazy load={() => withStrings(import('./panel.tsx'))} name="InlinePanel" props={{ conversation, text }} quiet />
    )
  );
});

privacySections.add(() => <Lazy load={() => withStrings(import('./settings.tsx'))} name="AllowedInlineBots" quiet />);
