// Loads the bar of pending claims, if the user owns an imported group.

import { useEffect } from 'preact/hooks';
import { messagesOf } from '@kith/sdk/log';
import { call, connected } from '../../api/socket.ts';
import { loadImportedAuthors } from './entry.ts';
import { perConversation } from '../../store/per-conversation.ts';
import { log } from '../../store/state.ts';
import { Lazy } from '../../ui/lazy.tsx';

/** The server's answer for a chat whose first messages are not loaded. It is asked once per page load. */
const wasImported = perConversation<boolean | undefined>(undefined);

export function ImportClaims({ conversation }: { conversation: number }) {
  const loaded = log(conversation).value;
  const known = wasImported(conversation);
  const showsImported = Boolean(messagesOf(loaded).find((m) => !m.body.revoked)?.body.imported);
  const mustAsk = !showsImported && Boolean(loaded.before) && known.value === undefined && connected.value;
  useEffect(() => {
    if (showsImported) known.value = true;
    if (!mustAsk) return;
    call('Groups.Get', { conversation_id: conversation }).then(
      ({ imported = false }) => {
        known.value = imported;
      },
      () => {}, // The next connection retries.
    );
  }, [conversation, showsImported, mustAsk]);
  return known.value ? <Lazy load={loadImportedAuthors} name="ClaimsBar" props={{ conversation }} quiet /> : null;
}
