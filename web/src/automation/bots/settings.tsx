// Settings > My bots: the list of the user's bots, and a page for each.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { httpCall } from '../../api/http.ts';
import type { BotInfo } from '@kith/sdk/types';
import { mayMessage, openDirect } from '../../store/directs.ts';
import { ProviderSetting } from './payment-provider.tsx';
import { toUsername } from '../../route.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { confirm, openSheet } from '../../ui/sheet.tsx';
import './bots.css';
import { showError } from './callback.tsx';
import { BotForm } from './form.tsx';
import { ownBots } from './own.ts';
import { Row } from './row.tsx';
import { strings } from './strings.ts';
import { CopyRow, showToken } from './token.tsx';
import { publicLink, serverOrigin } from '../../api/platform.ts';
import { usersMay } from '../../store/message-limits.ts';

export function MyBots() {
  const selected = useSignal<string | undefined>(undefined);
  const select = (id?: string) => {
    selected.value = id;
  };
  useEffect(ownBots.refresh, []); // No event announces an edit on another device.
  if (!ownBots.value) return null;
  const { bots = [], enabled } = ownBots.value;
  const bot = bots.find((b) => b.bot_id === selected.value);
  if (bot) return <BotPage bot={bot} back={() => select()} />;
  return (
    <>
      <p class="soft">{enabled ? strings.about : strings.disabled}</p>
      <Rows>
        {enabled && usersMay('create_chats') && (
          <Row icon="plus" name={strings.newBot} act={() => openSheet(() => <BotForm />)} />
        )}
        {bots.map((b) => (
          <li key={b.bot_id}>
            <button class="wide" onClick={() => select(b.bot_id)}>
              <BotLabel bot={b} />
              <Icon name="next" small />
            </button>
          </li>
        ))}
      </Rows>
    </>
  );
}

const BotLabel = ({ bot }: { bot: BotInfo }) => (
  <>
    <PersonAvatar id={bot.bot_id!} size={36} />
    <RowLabel name={bot.settings!.name!} hint={`@${bot.username}`} />
  </>
);

function BotPage({ bot, back }: { bot: BotInfo; back: () => void }) {
  const bot_id = bot.bot_id!;
  const rotate = () =>
    confirm(strings.newTokenQuestion, strings.newTokenHint, strings.newToken, () =>
      httpCall('BotTokens.Rotate', { bot_id }).then(({ token }) => showToken(bot, token!), showError),
    );
  const remove = () =>
    confirm(strings.deleteQuestion, strings.deleteHint, strings.deleteBot, () =>
      ownBots.mutate('Bots.Delete', { bot_id }).catch(showError),
    );
  return (
    <>
      <p>
        <button class="button plain" onClick={back}>
          <Icon name="back" small />
          {strings.allBots}
        </button>
      </p>
      <Rows>
        <li>
          <BotLabel bot={bot} />
        </li>
        <CopyRow name={strings.link} text={publicLink(toUsername(bot.username!))} />
        <CopyRow name={strings.apiAddress} text={serverOrigin()} />
        {mayMessage(bot_id) && <Row icon="chats" name={strings.openChat} act={() => openDirect(bot_id)} />}
        {usersMay('change_profiles') && (
          <Row icon="write" name={strings.editBot} act={() => openSheet(() => <BotForm bot={bot} />)} />
        )}
        <ProviderSetting bot_id={bot_id} />
        <Row icon="key" name={strings.newToken} act={rotate} />
        <Row icon="bin" name={strings.deleteBot} act={remove} bad />
      </Rows>
    </>
  );
}
