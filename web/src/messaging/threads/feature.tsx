// The panels of a thread and of a chat's list of threads.

import { effect } from '@preact/signals';
import { withStrings } from '../../i18n/strings.ts';
import { navigate, route, toChat, toThread } from '../../route.ts';
import { chatMenuItems } from '../../slots/chat-list.ts';
import { chatPanels, dialogWithPanels } from '../../slots/shell.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { dialogs } from '../../store/state.ts';
import { hasThreads } from '../../store/threads.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { labels } from './labels.ts';

chatPanels.add(
  ({ conversation: chat, thread: seq, reply }) =>
    seq && (
      <Lazy
        key={`${chat}/${seq}`}
        load={() => withStrings(import('./panel.tsx'))}
        name="ThreadPanel"
        props={{ chat, seq, reply }}
      />
    ),
);

chatPanels.add((at) => {
  const dialog = at.threads && dialogWithPanels(at.conversation);
  return (
    dialog && (
      <Lazy key={at.conversation} load={() => withStrings(import('./list.tsx'))} name="ThreadList" props={{ dialog }} />
    )
  );
});

chatMenuItems.tools.add(
  (dialog) =>
    hasThreads(dialog) &&
    !isEncrypted(dialog.conversation_id) && {
      icon: 'thread',
      name: labels.threads,
      act: () => navigate(toChat(dialog.conversation_id!, 'threads')),
    },
);

/** Pushes and citations link to a thread as to a tribe's post, because they do not know the type of its chat. */
function redirectToThread() {
  if (route.value.at !== 'tribes') return;
  const [chat = 0, seq, , reply] = route.value.path.map(Number);
  if (seq && hasThreads(dialogs.value.get(chat))) location.replace(toThread(chat, seq, reply));
}

effect(redirectToThread);
