// Sends a button press to a bot, and shows the bot's answer.

import { randomId } from '../../api/session.ts';
import { call } from '../../api/socket.ts';
import type { CallbackAnswered } from '@kith/sdk/types';
import { t } from '../../i18n/index.ts';
import { botUsername } from '../../store/dialog.ts';
import type { Message } from '@kith/sdk/log';
import { lastError } from '../../store/outbox.ts';
import { onEvent } from '../../store/sync.ts';
import { closeSheet, modalCount, openSheet, Sheet } from '../../ui/sheet.tsx';
import { strings } from './strings.ts';

/** How long the server accepts an answer, in ms. */
const answerTimeout = 15_000;

/** press waits for the bot's answer and shows it. It bypasses the outbox, because a press must not take effect later. */
export async function press(conversation_id: number, { seq, body }: Message, data: string) {
  const bot = body.markup!.bot_id!;
  const pressed = call('Bots.Press', { conversation_id, request_id: randomId(), seq, data });
  let stop = () => {};
  let reacted = false; // Many bots send or edit a message and never answer the query.
  const answer = await new Promise<CallbackAnswered | undefined>((resolve, reject) => {
    pressed.then(() => setTimeout(resolve, answerTimeout), reject);
    stop = onEvent((event) => {
      if (event.type === 'CallbackAnswered') {
        // The answer can arrive before the reply that contains its ID.
        pressed.then(({ query_id }) => query_id === event.body.query_id && resolve(event.body), reject);
      } else if (event.type !== 'Connected' && event.conversation === conversation_id) {
        reacted ||= event.by === bot || (event.type === 'MessageEdited' && event.body.seq === seq);
      }
    });
  }).finally(() => stop());
  if (!answer && !reacted) throw new Error(strings.noAnswer);
  if (!answer?.text) return;
  // A late alert must not replace a sheet that the user has opened since.
  if (answer.show_alert && !modalCount.value) showAlert(`@${botUsername(bot)}`, answer.text);
  else showToast(answer.text);
}

export function showToast(text: string) {
  lastError.value = text;
}

export const showError = (error: Error) => showToast(error.message);

export const showAlert = (title: string, text: string) =>
  openSheet(() => (
    <Sheet title={title}>
      <p class="pad bot-text" dir="auto">
        {text}
      </p>
      <footer class="form-actions">
        <button class="button main" autofocus onClick={closeSheet}>
          {t.understood}
        </button>
      </footer>
    </Sheet>
  ));
