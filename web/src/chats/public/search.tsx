// Searches public groups and channels by username, title and description.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected, type KithError } from '../../api/socket.ts';
import type { DiscoveryItem } from '@kith/sdk/types';
import { toChat } from '../../route.ts';
import { GroupAvatar } from '../../ui/avatar.tsx';
import { closeSheet } from '../../ui/sheet.tsx';
import { t } from '../../i18n/index.ts';

/** The debounce delay, in ms. The server allows only 30 searches per minute. */
const pause = 450;
/** The number of public chats to show among other search results. */
const maxSuggestions = 5;

interface Results {
  words?: string;
  chats: DiscoveryItem[];
  cursor?: string;
  error?: string;
}

/** lookUp finds a chat by its exact @username, even if the directory does not list it. */
async function lookUp(words: string): Promise<DiscoveryItem[]> {
  if (!/^@[\w.-]+$/.test(words)) return [];
  const { conversation_id } = await call('Profiles.Find', { username: words.slice(1) });
  if (!conversation_id) return [];
  const group = await call('Groups.Get', { conversation_id });
  const kind = group.type === 'CHANNEL' ? 'CHANNEL' : 'GROUP';
  return [{ ...group, kind, description: group.announcement, joined: Boolean(group.role) }];
}

/** nextPage returns the results with one more page. An exact match comes first. */
async function nextPage({ words = '', chats, cursor }: Results): Promise<Results> {
  let error: string | undefined;
  const [exact, page] = await Promise.all([
    cursor ? [] : lookUp(words).catch(() => []),
    call('Discovery.Find', { words: words.replace(/^@/, ''), chats_only: true, cursor }).catch((err: KithError) => {
      error = err.message;
      return { found: [], cursor };
    }),
  ]);
  const unique = new Map([...chats, ...exact, ...(page.found ?? [])].map((c) => [c.conversation_id, c]));
  return { words, chats: [...unique.values()], cursor: page.cursor, error };
}

/** usePublicChats searches for `words`. An empty string lists all chats, and undefined lists none. */
export function usePublicChats(words: string | undefined) {
  const results = useSignal<Results>({ chats: [] });
  useEffect(() => {
    if (words === undefined || !connected.value) return;
    let stale = false;
    const search = async () => {
      const first = await nextPage({ words, chats: [] });
      if (!stale) results.value = first;
    };
    const timer = setTimeout(search, words ? pause : 0);
    return () => {
      stale = true;
      clearTimeout(timer);
    };
  }, [words, connected.value]);
  const shown: Results = results.value.words === words ? results.value : { chats: [] };
  const more = async () => {
    const next = await nextPage(shown);
    if (results.value === shown) results.value = next;
  };
  return { ...shown, loading: shown.words !== words, more };
}

/** usePublicSuggestions returns the first few public chats that match what the user typed. */
export function usePublicSuggestions(typed: string) {
  const { chats, loading } = usePublicChats(/[\p{L}\p{N}]/u.test(typed) ? typed.trim() : undefined);
  return { chats: chats.slice(0, maxSuggestions), loading };
}

export function PublicChatRow({ chat, described }: { chat: DiscoveryItem; described?: boolean }) {
  const size = (chat.kind === 'CHANNEL' ? t.subscribers : t.members)(chat.members ?? 0);
  return (
    <li>
      <a class="name-row" href={toChat(chat.conversation_id!)} data-item tabIndex={-1} onClick={closeSheet}>
        <GroupAvatar group={chat} />
        <div class="grow">
          <p class="truncate" dir="auto">
            <b>{chat.name}</b>
          </p>
          <p class="small soft truncate">{chat.username ? `@${chat.username} · ${size}` : size}</p>
          {described && (
            <p class="small truncate" dir="auto">
              {chat.description}
            </p>
          )}
        </div>
      </a>
    </li>
  );
}
