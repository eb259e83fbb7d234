// The list of public chats at #/public, and the redirect from #/@username.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected, type KithError } from '../../api/socket.ts';
import { isSpambot } from '../../components/spambot.tsx';
import { toChat, toPerson, toSettings } from '../../route.ts';
import { Icon } from '../../ui/icons.tsx';
import { focusList, rovingTabIndex } from '../../ui/keyboard.ts';
import { isBot } from '../../store/dialog.ts';
import { t } from '../../i18n/index.ts';
import { botLinkScreens } from '../../slots/people.ts';
import { PublicChatRow, usePublicChats } from './search.tsx';
import { strings } from './strings.ts';

interface Props {
  username: string;
  start?: string; // The parameter of a bot's deep link.
}

export const PublicRoute = ({ username, start }: Props) =>
  username ? <UsernameRedirect key={location.hash} username={username} start={start} /> : <Directory />;

function Directory() {
  const typed = useSignal('');
  const { chats, cursor, error, loading, more } = usePublicChats(typed.value.trim());
  return (
    <section class="main-pane" aria-label={strings.title}>
      <header class="bar">
        <a class="icon up" href="#/" aria-label={t.backToChats}>
          <Icon name="back" />
        </a>
        <h1 class="headline truncate grow">{strings.title}</h1>
      </header>
      <div class="search-box" style={{ paddingTop: '12px' }}>
        <label class="field">
          <Icon name="search" small />
          <input
            type="search"
            placeholder={strings.search}
            aria-label={strings.search}
            value={typed.value}
            onInput={(e) => {
              typed.value = e.currentTarget.value;
            }}
            onKeyDown={focusList}
          />
        </label>
      </div>
      <div class="scroll" aria-busy={loading}>
        <ul class="rows people scroll" aria-label={strings.title} {...rovingTabIndex}>
          {chats.map((chat) => (
            <PublicChatRow key={chat.conversation_id} chat={chat} described />
          ))}
        </ul>
        <p class="pad small error-text" role="alert">
          {error}
        </p>
        {cursor && (
          <p class="closed">
            <button class="button" onClick={more}>
              {strings.showMore}
            </button>
          </p>
        )}
        {!loading && !error && !cursor && !chats.length && (
          <div class="empty-state pad">
            <Icon name="search" />
            <h2>{typed.value ? t.nothingFound : strings.none}</h2>
            {!typed.value && <p class="small soft">{strings.noneHint}</p>}
          </div>
        )}
      </div>
    </section>
  );
}

function UsernameRedirect({ username, start }: Props) {
  const bot = useSignal('');
  const error = useSignal('');
  useEffect(() => {
    const here = location.hash;
    if (isSpambot(username)) location.replace(toSettings('status'));
    else if (connected.value)
      call('Profiles.Find', { username }).then(
        ({ conversation_id, user_id }) => {
          if (isBot(user_id) && start !== undefined) bot.value = user_id!;
          else if (location.hash === here)
            location.replace(conversation_id ? toChat(conversation_id) : toPerson(user_id));
        },
        (err: KithError) => {
          error.value = err.retryable ? err.message : strings.notFound(username);
        },
      );
  }, [connected.value]);
  if (bot.value) return botLinkScreens.first(bot.value, start!);
  return (
    <section class="main-pane empty">
      {error.value && (
        <div class="empty-state grow pad">
          <Icon name="search" />
          <h1>{error.value}</h1>
          <a class="button" href="#/">
            {t.backToChats}
          </a>
        </div>
      )}
    </section>
  );
}
