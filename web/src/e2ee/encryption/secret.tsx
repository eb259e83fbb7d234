// Starts, clears and ends secret chats, and sets their timer.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { titleOf } from '../../store/titles.ts';
import { formatDuration, t } from '../../i18n/index.ts';
import { closeChat, navigate, toChat, toSettings } from '../../route.ts';
import type { Dialog } from '../../store/dialog.ts';
import { enqueue, lastError } from '../../store/outbox.ts';
import { openMenu, type MenuPosition } from '../../ui/menu.tsx';
import { closeSheet, confirm, openSheet, Sheet } from '../../ui/sheet.tsx';
import { chatStates, deviceState, engine } from '../../store/encryption.ts';
import { isReadOnlySecret } from '../../store/message-limits.ts';
import { strings } from './strings.ts';
import { labels } from './labels.ts';

export function showError(error: Error) {
  lastError.value = error.message || strings.failed;
}

/** startSecretChat invites a user to a new secret chat. It asks first if this device already has one with them. */
export function startSecretChat(user: string) {
  closeSheet();
  if (deviceState.value === 'locked') return navigate(toSettings('encryption'));
  const open = [...chatStates.value.values()].find((c) => c.id < 0 && c.peer === user && c.block?.reason !== 'closed');
  const start = () => openSheet(() => <StartingSheet user={user} />);
  if (!open) return start();
  confirm(strings.startAnother, strings.startAnotherDescription, strings.start, start, undefined, 'main');
}

/**
 * StartingSheet covers the ordinary chat until the secret chat opens, so that the user cannot write in the wrong
 * one. That takes a moment only while the encryption engine is still loading.
 */
function StartingSheet({ user }: { user: string }) {
  const failure = useSignal('');
  useEffect(() => {
    if (failure.value) return;
    let canceled = false;
    engine.startSecretChat(user).then(
      (chat) => {
        if (canceled) return endSecretChat(chat);
        closeSheet();
        navigate(toChat(chat));
      },
      (error: Error) => {
        failure.value = error.message || strings.failed;
      },
    );
    return () => {
      canceled = true;
    };
  }, [failure.value]);
  const retry = () => {
    failure.value = '';
  };
  return (
    <Sheet title={t.secretChat}>
      <p class={failure.value ? 'pad error-text' : 'pad soft'} role="status">
        {failure.value || strings.starting}
      </p>
      {failure.value && (
        <footer class="form-actions">
          <button class="button main" onClick={retry}>
            {t.tryAgain}
          </button>
        </footer>
      )}
    </Sheet>
  );
}

/** The self-destruct timers on offer, in seconds. */
const timers = [0, 5, 30, 60, 3600, 86_400, 7 * 86_400];

export const timerOf = (chat: number) => chatStates.value.get(chat)?.timer ?? 0;

/** timerChoices includes the current timer, which another client may have set to any value. */
export const timerChoices = (chat: number) =>
  [...new Set([...timers, timerOf(chat)])].map((s) => [s, s ? formatDuration(s) : strings.off] as const);

export const setTimer = (chat: number, seconds: number) => void engine.setTimer(chat, seconds).catch(showError);

export const openTimerMenu = (at: MenuPosition, chat: number, back: HTMLElement | null) =>
  openMenu(
    at,
    labels.selfDestruct,
    timerChoices(chat).map(([seconds, name]) => ({
      icon: seconds === timerOf(chat) ? 'check' : seconds ? 'hourglass' : 'x',
      name,
      act: () => setTimer(chat, seconds),
    })),
    undefined,
    back,
  );

export const confirmClearSecret = (d: Dialog) =>
  confirm(
    t.clear,
    strings.clearDescription(titleOf(d)),
    t.delete,
    () => void enqueue('Messages.ClearHistory', { conversation_id: d.conversation_id!, through: d.state?.head }),
  );

export const confirmEnd = (d: Dialog) =>
  confirm(
    t.endSecretChat,
    isReadOnlySecret(d.conversation_id) ? strings.endHereDescription : strings.endDescription(titleOf(d)),
    t.delete,
    () => endSecretChat(d.conversation_id!),
  );

export function endSecretChat(chat: number) {
  closeChat(chat);
  engine.closeSecretChat(chat).catch(showError);
}
