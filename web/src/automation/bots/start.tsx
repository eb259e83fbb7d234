// What a user sees before starting a bot: in an empty chat, or after following a deep link.

import { useSignal } from '@preact/signals';
import { call, connected } from '../../api/socket.ts';
import { mayMessage, openSoon } from '../../store/directs.ts';
import { t } from '../../i18n/index.ts';
import { MessageText } from '../../components/text/message-text.tsx';
import { botUsername, type Dialog } from '../../store/dialog.ts';
import { pending } from '../../store/outbox.ts';
import { nameOf, person } from '../../store/state.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { UserBadge } from '../../ui/badge.tsx';
import { Icon } from '../../ui/icons.tsx';
import './bots.css';
import { showError } from './callback.tsx';
import { useBotSettings } from './info.ts';
import { sendCommand, sendMessage } from './send.ts';
import { strings } from './strings.ts';

/** BotIntro replaces the messages of an empty chat. */
export function BotIntro({ id }: { id: string }) {
  const { settings, error } = useBotSettings(id);
  return (
    <li class="card bot-intro">
      {settings?.description && (
        <>
          <b>{strings.whatItDoes}</b>
          <p dir="auto">
            <MessageText said={{ text: settings.description }} />
          </p>
        </>
      )}
      <p class="small soft">{error ?? strings.thirdParty}</p>
    </li>
  );
}

/** BotStartBar replaces the composer of an empty chat. */
export const BotStartBar = ({ dialog: d }: { dialog: Dialog }) => (
  <StartButton
    disabled={pending('Messages.Send', d.conversation_id!).some((item) => !item.error)}
    onClick={() => sendCommand(d, '/start')}
  />
);

/**
 * BotDeepLink is the screen at #/@username?start=parameter. It sends nothing until the user presses Start, even in an
 * existing chat, so that a web page cannot identify a visitor by redirecting them to its bot.
 */
export function BotDeepLink({ id, parameter }: { id: string; parameter: string }) {
  const busy = useSignal(false);
  const start = async () => {
    busy.value = true;
    try {
      const opened = call('Directs.Open', { user_id: id });
      sendMessage((await opened).conversation_id!, { text: { text: `/start ${parameter}`.trim() } });
      await openSoon(opened);
    } catch (error) {
      showError(error as Error);
      busy.value = false;
    }
  };
  return (
    <section class="main-pane" aria-label={nameOf(person(id))}>
      <header class="bar">
        <a class="icon up" href="#/" aria-label={t.backToChats}>
          <Icon name="back" />
        </a>
        <PersonAvatar id={id} size={38} />
        <div class="grow">
          <h1 class="headline">
            <span class="truncate" dir="auto">
              {nameOf(person(id))}
            </span>
            <UserBadge of={person(id)} />
          </h1>
          <p class="small soft truncate">@{botUsername(id)}</p>
        </div>
      </header>
      <div class="scroll">
        <ul class="log">
          <BotIntro id={id} />
        </ul>
      </div>
      {mayMessage(id) && <StartButton disabled={busy.value || !connected.value} onClick={start} />}
    </section>
  );
}

const StartButton = (props: { disabled: boolean; onClick: () => void }) => (
  <p class="closed">
    <button class="button main bot-start" {...props}>
      {strings.start}
    </button>
  </p>
);
