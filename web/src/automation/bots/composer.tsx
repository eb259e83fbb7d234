// The composer's controls in a chat with bots: the command menu, the reply keyboard and forced replies.

import { useSignal } from '@preact/signals';
import type { RefObject } from 'preact';
import { useEffect, useLayoutEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import { throttled } from '../../api/throttle.ts';
import type { BotMenuResponse, KeyboardButton } from '@kith/sdk/types';
import { language } from '../../i18n/index.ts';
import { draftIn, setDraft } from '../../store/drafts.ts';
import type { Dialog } from '../../store/dialog.ts';
import { find, messagesOf } from '@kith/sdk/log';
import { perConversation } from '../../store/per-conversation.ts';
import { log, me, person } from '../../store/state.ts';
import { Icon } from '../../ui/icons.tsx';
import { CommandMenu } from './commands.tsx';
import { Keyboard } from './keyboard.tsx';
import { changesKeyboard, forcedReply } from './markup.ts';
import { sendMessage } from './send.ts';
import { strings } from './strings.ts';

const menus = perConversation<BotMenuResponse>({});

/** The seq of the last message that forced a reply, so that a canceled reply stays canceled. */
const lastForced = perConversation(0);

export function BotControls({ dialog: d, field }: { dialog: Dialog; field: RefObject<HTMLTextAreaElement | null> }) {
  const conversation = d.conversation_id!;
  const { bots = [], keyboard, keyboard_seq = 0 } = menus(conversation).value;
  const messages = messagesOf(log(conversation).value);
  const { text, reply_seq = 0 } = draftIn(conversation);

  const refresh = () => throttled(() => fetchMenu(conversation), fetchMenu);
  useEffect(() => {
    if (connected.value) refresh();
  }, [
    connected.value,
    d.info?.bots,
    d.info?.role,
    messages
      .filter(changesKeyboard)
      .map((m) => m.seq)
      .join(),
  ]);

  const forced = forcedReply(d, messages, person(me.value));
  useEffect(() => {
    if (!forced || forced <= lastForced(conversation).value) return;
    lastForced(conversation).value = forced;
    // Turning an existing draft into a reply would disclose it to a bot in privacy mode.
    if (!text && !reply_seq) setDraft(conversation, { reply_seq: forced });
  }, [forced]);

  const toggled = useSignal({ seq: 0, open: false });
  const setOpen = (open: boolean) => {
    toggled.value = { seq: keyboard_seq, open };
  };
  const used = keyboard?.one_time && messages.some((m) => m.seq > keyboard_seq && m.by === me.value);
  const open = toggled.value.seq === keyboard_seq ? toggled.value.open : !used;
  const replied = find(log(conversation).value, reply_seq);
  usePlaceholder(field, replied?.body.markup?.placeholder ?? (open ? keyboard?.placeholder : undefined));

  const press = async (button: KeyboardButton) => {
    if (button.request_contact) return (await import('./share.tsx')).confirmContact(conversation);
    if (button.request_location) return (await import('./share.tsx')).confirmLocation(conversation);
    sendMessage(conversation, { text: { text: button.text } }, d.peer ? undefined : keyboard_seq);
    if (keyboard!.one_time) setOpen(false);
  };
  return (
    <>
      <CommandMenu dialog={d} bots={bots} field={field} refresh={refresh} />
      {keyboard && !text && (
        <button
          type="button"
          class="icon"
          aria-label={strings.keyboard}
          aria-expanded={open}
          onClick={() => setOpen(!open)}
        >
          <Icon name={open ? 'down' : 'keyboard'} />
        </button>
      )}
      {keyboard && !text && open && <Keyboard markup={keyboard} label={strings.keyboard} onPress={press} />}
    </>
  );
}

const fetchMenu = (conversation_id: number) =>
  call('Bots.Menu', { conversation_id, language: language.value }).then(
    (menu) => {
      menus(conversation_id).value = menu;
    },
    () => {}, // Retried on reconnect.
  );

/** usePlaceholder overrides a field's placeholder while `placeholder` is set. */
function usePlaceholder(field: RefObject<HTMLTextAreaElement | null>, placeholder?: string) {
  useLayoutEffect(() => {
    if (!placeholder) return;
    const input = field.current!;
    const original = input.placeholder;
    input.placeholder = placeholder;
    input.classList.add('bot-placeholder');
    return () => {
      input.placeholder = original;
      input.classList.remove('bot-placeholder');
    };
  }, [placeholder]);
}
