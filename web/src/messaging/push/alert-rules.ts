// Decides whether a new message makes a sound and a notification in an open tab. The rules follow those that the
// server applies to pushes, in actors/feature/messaging/push.

import { canBeUnread, folderOf, isMuted, type Dialog } from '@kith/sdk/dialog';
import type { Message } from '@kith/sdk/log';
import type { PushSettings, PushSettingsPreview } from '@kith/sdk/types';

/** isQuietTime reports whether `now`, in Unix ms, is within the user's quiet hours. */
function isQuietTime({ quiet_from: from = 0, quiet_until: until = 0, time_zone }: PushSettings, now: number) {
  if (from === until) return false;
  const clock = new Date(now).toLocaleTimeString('en-GB', { timeZone: time_zone || 'UTC', hourCycle: 'h23' });
  const [hours = 0, minutes = 0] = clock.split(':').map(Number);
  const minute = hours * 60 + minutes;
  return from < until ? minute >= from && minute < until : minute >= from || minute < until;
}

/** shouldAlert reports whether to announce a chat's last message. `mentioned` is true if it mentions the user. */
export function shouldAlert(dialog: Dialog, mentioned: boolean, settings: PushSettings, now: number): boolean {
  const last = dialog.state?.last as Message | undefined;
  if (!last || !dialog.state?.unread || !canBeUnread(last.body)) return false;
  if (['hidden', 'threads'].includes(folderOf(dialog))) return false;
  if (settings.off || isQuietTime(settings, now)) return false;
  const { type, large } = dialog.info ?? {};
  if (isMuted(dialog, now) || (type && settings.muted_types?.includes(type)))
    return mentioned && !settings.mute_mentions;
  return mentioned || !large;
}

/** shouldAlertOfThread reports whether to announce a notice of a thread. The server has applied the thread's own settings. */
export const shouldAlertOfThread = (settings: PushSettings, now: number) =>
  !settings.off && !isQuietTime(settings, now);

/** previewLevel returns how much a notification may show. Secret and discreet chats never show a name or a text. */
export function previewLevel(dialog: Dialog, { preview }: PushSettings): PushSettingsPreview {
  if (dialog.conversation_id! < 0 || dialog.info?.discreet || preview === 'NOTHING') return 'NOTHING';
  return dialog.side === 'ASKED' ? 'SENDER' : (preview ?? 'PREVIEW_UNSPECIFIED'); // A stranger's text stays hidden.
}
