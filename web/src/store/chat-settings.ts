// Changes the user's own settings of a chat, such as muting.

import { isMuted, type Dialog } from './dialog.ts';
import { enqueue } from './outbox.ts';
import { updateDialog } from './state.ts';
import { serverNow } from './time.ts';
import { formatDuration, formatFutureTime, t } from '../i18n/index.ts';

type Settings = NonNullable<Dialog['settings']>;

/** updateSetting updates a chat setting optimistically, and rolls it back if the server rejects the change. */
export function updateSetting<K extends keyof Settings>(
  d: Dialog,
  key: K,
  value: Settings[K],
  request: Promise<unknown>,
) {
  const show = (now?: Settings[K]) =>
    updateDialog(d.conversation_id!, (old) => ({ ...old, settings: { ...old.settings, [key]: now } }));
  show(value);
  request.catch(() => show(d.settings?.[key]));
}

/** forever is January 1, 3000, in Unix ms. It mutes a chat indefinitely. */
const forever = 32_503_680_000_000;

export const mute = (d: Dialog, until: number) =>
  updateSetting(d, 'muted_until', until, enqueue('Dialogs.SetMuted', { conversation_id: d.conversation_id!, until }));

/** muteFor mutes a chat for a number of seconds, which may be Infinity. */
export const muteFor = (d: Dialog, seconds: number) =>
  mute(d, Math.min(forever, Math.round(serverNow() + seconds * 1000)));

/** muteChoices returns the mute durations in seconds, with their labels. */
export const muteChoices = () =>
  [3600, 8 * 3600, 7 * 86_400, Infinity].map(
    (s) => [s, s < Infinity ? t.muteFor(formatDuration(s)) : t.muteAlways] as const,
  );

/** mutedUntilLabel says when a timed mute ends. It returns undefined for other chats. */
export function mutedUntilLabel(d: Dialog) {
  const until = d.settings?.muted_until ?? 0;
  return isMuted(d) && until < forever ? t.mutedUntil(formatFutureTime(until)) : undefined;
}

export function markUnread(d: Dialog, unread: boolean) {
  if (unread !== Boolean(d.settings?.unread_mark))
    updateSetting(
      d,
      'unread_mark',
      unread,
      enqueue('Dialogs.MarkUnread', { conversation_id: d.conversation_id!, unread }),
    );
}
