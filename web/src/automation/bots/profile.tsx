// The rows of a bot's profile, and the sheets that they open.

import { call } from '../../api/socket.ts';
import { quoteText, toMessage } from '../../messaging/messages/quotes.ts';
import { formatShortTime, t } from '../../i18n/index.ts';
import { may } from '../../store/permissions.ts';
import { ChatChecklist } from '../../components/chat-checklist.tsx';
import { navigate, route, toChat } from '../../route.ts';
import { enqueue } from '../../store/outbox.ts';
import { archived, chats, dialogs } from '../../store/state.ts';
import { Icon } from '../../ui/icons.tsx';
import { closeSheet, confirm, openSheet, Sheet } from '../../ui/sheet.tsx';
import { Skeleton } from '../../ui/skeleton.tsx';
import { showError } from './callback.tsx';
import { useBotSettings } from './info.ts';
import { Row } from './row.tsx';
import { strings } from './strings.ts';
import { usePagedQuery } from '../../store/queries.ts';
import { usersMay } from '../../store/message-limits.ts';

export function BotProfileRows({ id }: { id: string }) {
  const { settings, error } = useBotSettings(id);
  const chat = route.value.at === 'chat' ? dialogs.value.get(route.value.conversation) : undefined;
  const groupHint = settings?.reads_messages ? strings.readsAll : strings.readsCommands;
  return (
    <>
      <li class="small soft">{error ?? strings.thirdParty}</li>
      {settings && usersMay('change_members') && (
        <Row icon="people" name={strings.addToGroup} act={() => pickChats(id, 'GROUP', groupHint)} />
      )}
      {settings && usersMay('change_members') && eligibleChats('CHANNEL').length > 0 && (
        <Row icon="megaphone" name={strings.addToChannel} act={() => pickChats(id, 'CHANNEL', strings.adminHint)} />
      )}
      {(chat?.peer === id || (chat?.info?.type === 'GROUP' && Boolean(chat.info.bots))) && (
        <Row
          icon="eye"
          name={strings.disclosed}
          act={() => openSheet(() => <DisclosedMessages conversation_id={chat.conversation_id!} bot_id={id} />)}
        />
      )}
    </>
  );
}

/** confirmBotAdmin warns that admins bypass privacy mode, before `appoint` makes a bot one. */
export const confirmBotAdmin = (appoint: () => void) =>
  confirm(t.makeAdmin, strings.adminHint, t.makeAdmin, appoint, undefined, 'main');

type ChatType = 'GROUP' | 'CHANNEL';

/** eligibleChats returns the chats that the user can add a bot to. Only a channel's owner can appoint admins. */
const eligibleChats = (type: ChatType) =>
  [...chats.value, ...archived.value].filter(
    (d) =>
      d.info?.type === type && !d.info.encrypted && (type === 'GROUP' ? may(d, 'invite') : d.info.role === 'OWNER'),
  );

function pickChats(user_id: string, type: ChatType, hint: string) {
  const add = async (conversation_id: number) => {
    const { user_ids } = await enqueue('Groups.Invite', { conversation_id, user_ids: [user_id] });
    if (!user_ids?.length) throw new Error(strings.notAdded);
    if (type === 'CHANNEL') await enqueue('Groups.SetRole', { conversation_id, user_id, role: 'ADMIN' });
  };
  const done = (ids: readonly number[]) => {
    closeSheet();
    navigate(toChat(ids[0]!));
    for (const id of ids) add(id).catch(showError);
  };
  openSheet(() => (
    <Sheet title={type === 'GROUP' ? strings.addToGroup : strings.addToChannel}>
      <p class="small soft pad">{hint}</p>
      <ChatChecklist among={eligibleChats(type)} action={t.add} done={done} />
    </Sheet>
  ));
}

function DisclosedMessages({ conversation_id, bot_id }: { conversation_id: number; bot_id: string }) {
  const { items, end, whole } = usePagedQuery(
    async (cursor) => {
      const page = await call('Bots.Disclosed', { conversation_id, bot_id, cursor });
      return { items: page.messages ?? [], cursor: page.cursor };
    },
    (page) => page.items,
    undefined,
    (item) => item,
    { showsRefusal: true },
  );
  return (
    <Sheet title={strings.disclosed}>
      <p class="small soft pad">{strings.disclosedHint}</p>
      <div class="scroll">
        <ul class="rows">
          {items.value?.map((quote) => (
            <li key={`${quote.conversation_id}/${quote.seq}`}>
              <a href={toMessage(quote)} onClick={closeSheet}>
                <span class="grow truncate" dir="auto">
                  {quoteText(quote)}
                </span>
                <span class="small soft">{formatShortTime(quote.at!)}</span>
                <Icon name="next" small />
              </a>
            </li>
          ))}
          {!items.value?.length && (whole ? <li>{strings.noneDisclosed}</li> : <Skeleton />)}
        </ul>
        <div ref={end} />
      </div>
    </Sheet>
  );
}
