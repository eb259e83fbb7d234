// Renders a bot's buttons, in a message or in the composer.

import { useSignal } from '@preact/signals';
import type { KeyboardButton, ReplyMarkup } from '@kith/sdk/types';
import type { Dialog } from '../../store/dialog.ts';
import type { Message } from '@kith/sdk/log';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { activate } from './actions.ts';
import './bots.css';
import { showError } from './callback.tsx';
import { strings } from './strings.ts';

/** InlineKeyboard renders a message's buttons. Like its links, they are reached with the arrow keys. */
export const InlineKeyboard = ({ dialog, message }: { dialog: Dialog; message: Message }) => (
  <Keyboard
    markup={message.body.markup!}
    label={strings.buttons}
    tabIndex={-1}
    onPress={(button) => activate(button, dialog, message)}
  />
);

interface ButtonOptions {
  tabIndex?: number;
  onPress: (button: KeyboardButton) => Promise<void>;
}

export const Keyboard = ({ markup, label, ...options }: ButtonOptions & { markup: ReplyMarkup; label: string }) => (
  <div class="bot-keyboard" role="group" aria-label={label}>
    {markup.rows?.map((row, y) => (
      <div key={y}>
        {row.buttons?.map((button, x) => (
          <Button key={x} button={button} {...options} />
        ))}
      </div>
    ))}
  </div>
);

function Button({ button, tabIndex, onPress }: ButtonOptions & { button: KeyboardButton }) {
  // An edit replaces the button, which ends the busy state but keeps the element and its focus.
  const pending = useSignal<KeyboardButton | undefined>(undefined);
  const press = async () => {
    if (pending.value === button) return;
    pending.value = button;
    await onPress(button).catch(showError);
    if (pending.value === button) pending.value = undefined;
  };
  const icon = iconOf(button);
  return (
    <button
      type="button"
      data-style={button.style}
      tabIndex={tabIndex}
      aria-busy={pending.value === button}
      onClick={press}
    >
      <span dir="auto">{button.text}</span>
      {icon && <Icon name={icon} small />}
    </button>
  );
}

function iconOf(button: KeyboardButton): IconName | undefined {
  if (button.url) return 'link';
  if (button.copy_text) return 'copy';
  if (button.request_contact) return 'phone';
  if (button.request_location) return 'place';
  if (button.switch_inline_query !== undefined) return 'forward';
}
