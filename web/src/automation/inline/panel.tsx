// The panel above the composer for a message that starts with "@": frequent bots, a warning or results.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import type { BotInfo } from '@kith/sdk/types';
import { inlineQueryPattern } from '../../store/drafts.ts';
import { botUsername } from '../../store/dialog.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Results } from './results.tsx';
import { startQuery, useInlineBots } from './state.ts';
import { strings } from './strings.ts';
import { composerField } from '../../ui/keyboard.ts';

const maxSuggestions = 5;

export function InlinePanel({ conversation, text }: { conversation: number; text: string }) {
  const { list, setAllowed } = useInlineBots();
  const [, username, query = ''] = inlineQueryPattern.exec(text) ?? [];
  const bot = useBot(username?.toLowerCase());
  if (!list) return null;
  if (!username) {
    const ids = list.frequent_ids?.filter((id) => `@${botUsername(id)}`.startsWith(text.toLowerCase()));
    return ids?.length ? <FrequentBots conversation={conversation} ids={ids.slice(0, maxSuggestions)} /> : null;
  }
  if (!bot?.settings?.inline) return null;
  if (list.allowed?.some((b) => b.bot_id === bot.bot_id))
    return <Results key={bot.bot_id} conversation={conversation} bot={bot} query={query} />;
  const allow = () => {
    setAllowed(bot.bot_id!, true);
    composerField()?.focus();
  };
  return (
    <div class="inline-panel inline-row">
      <p class="small grow" role="alert">
        {strings.warning(bot.username!)}
      </p>
      <button type="button" class="button main little" onClick={allow}>
        {strings.allow}
      </button>
    </div>
  );
}

/** useBot looks up a bot by its lowercase username. The bot does not learn of the lookup. */
function useBot(username?: string): BotInfo | undefined {
  const found = useSignal<ReadonlyMap<string, BotInfo | undefined>>(new Map());
  useEffect(() => {
    if (!username || !connected.value || found.value.has(username)) return;
    call('Profiles.Find', { username })
      .then(({ user_id }) => call('Bots.Get', { bot_id: user_id! }))
      .then(({ bot }) => {
        found.value = new Map(found.value).set(username, bot);
      })
      .catch(() => {}); // Without a bot, the text is an ordinary message.
  }, [username, connected.value]);
  return found.value.get(username ?? '');
}

function FrequentBots({ conversation, ids }: { conversation: number; ids: string[] }) {
  return (
    <ul class="inline-panel inline-row" aria-label={strings.frequent}>
      {ids.map((id) => (
        <li key={id}>
          <button type="button" class="button little" onClick={() => startQuery(conversation, botUsername(id))}>
            <PersonAvatar id={id} size={20} />@{botUsername(id)}
          </button>
        </li>
      ))}
    </ul>
  );
}
