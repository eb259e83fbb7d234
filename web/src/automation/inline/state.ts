// The inline bots that the user has allowed. The client never persists the list.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import type { ListInlineBotsResponse } from '@kith/sdk/types';
import { setDraft } from '../../store/drafts.ts';
import { enqueue } from '../../store/outbox.ts';
import { composerField } from '../../ui/keyboard.ts';

/** useInlineBots fetches the allowed and frequent bots. `list` is undefined until they have loaded. */
export function useInlineBots() {
  const list = useSignal<ListInlineBotsResponse | undefined>(undefined);
  const refresh = async () => {
    list.value = await call('Inline.List', {}).catch(() => list.value); // Reconnecting tries again.
  };
  useEffect(() => {
    if (connected.value) void refresh();
  }, [connected.value]);
  const setAllowed = (bot_id: string, allowed: boolean) =>
    void enqueue(allowed ? 'Inline.Allow' : 'Inline.Revoke', { bot_id }).then(refresh, refresh);
  return { list: list.value, setAllowed };
}

/** startQuery replaces the text in a chat's composer with an inline query. */
export function startQuery(conversation: number, username: string, query = '') {
  setDraft(conversation, { text: `@${username} ${query}`, entities: [] });
  composerField()?.focus();
}
