// The context menu of a chat list row.

import { isSecret } from '../../store/encryption.ts';
import { isReadOnlySecret } from '../../store/message-limits.ts';
import { isMuted, isSaved, isService, type Dialog } from '../../store/dialog.ts';
import { enqueue } from '../../store/outbox.ts';
import { updateDialog, chats } from '../../store/state.ts';
import { openMenu, type MenuItem, type MenuPosition } from '../../ui/menu.tsx';
import { t } from '../../i18n/index.ts';
import { updateSetting, mute, muteFor, muteChoices, mutedUntilLabel, markUnread } from '../../store/chat-settings.ts';
import { hasUnread, unreadThreads } from '../../store/tribe-activity.ts';
import { chatMenuItems, clearConfirmations } from '../../slots/chat-list.ts';

/** muteItem returns the menu item that unmutes a chat, or opens a menu of durations at `place`. */
export const muteItem = (
  d: Dialog,
  place: MenuPosition,
  back = document.activeElement as HTMLElement | null,
): MenuItem =>
  isMuted(d)
    ? { icon: 'bell', name: t.unmute, hint: mutedUntilLabel(d), act: () => mute(d, 0) }
    : {
        icon: 'quiet',
        name: t.mute,
        act: () =>
          openMenu(
            place,
            t.mute,
            muteChoices().map(([seconds, name]) => ({
              icon: seconds < Infinity ? 'clock' : 'quiet',
              name,
              act: () => muteFor(d, seconds),
            })),
            undefined,
            back,
          ),
      };

export function chatMenu(position: MenuPosition, d: Dialog) {
  const conversation_id = d.conversation_id!;
  if (d.former) return openMenu(position, t.whatToDo, chatMenuItems.former.all(d, position));
  const { pinned = 0, archived = false } = d.settings ?? {};
  const pins = chats.value.filter((c) => c.settings?.pinned).length;
  const secret = isSecret(conversation_id);
  const clear = (deleteChat: boolean) => async () =>
    clearConfirmations.first(d, deleteChat) ?? (await import('./clear.tsx')).confirmClear(d, deleteChat);
  openMenu(position, t.whatToDo, [
    {
      icon: 'pin',
      name: pinned ? t.unpin : t.pin,
      act() {
        const place = pinned ? 0 : pins + 1;
        updateSetting(d, 'pinned', place, enqueue('Dialogs.SetPinned', { conversation_id, place }));
      },
    },
    !isSaved(d) && muteItem(d, position),
    hasUnread(d)
      ? {
          icon: 'read',
          name: t.markRead,
          act() {
            const seq = d.state?.head;
            updateDialog(conversation_id, (old) => ({
              ...old,
              state: { ...old.state, unread: 0, mentions: 0, read: seq },
            }));
            markUnread(d, false);
            if (d.state?.unread) void enqueue('Receipts.MarkRead', { conversation_id, seq });
            for (const thread of unreadThreads(conversation_id)) {
              const root = { conversation_id, seq: thread.seq };
              // The notice can outlive its thread.
              enqueue('Threads.MarkRead', { ...root, through: Number.MAX_SAFE_INTEGER }).catch(() =>
                enqueue('Notices.MarkSeen', root),
              );
            }
          },
        }
      : { icon: 'flag', name: t.markUnread, act: () => markUnread(d, true) },
    ...chatMenuItems.tools.all(d, position),
    {
      icon: 'box',
      name: archived ? t.unarchive : t.toArchive,
      act: () =>
        updateSetting(
          d,
          'archived',
          !archived,
          enqueue('Dialogs.SetArchived', { conversation_id, archived: !archived }),
        ),
    },
    ...chatMenuItems.display.all(d, position),
    !['PAGE', 'TRIBE', 'THREAD', 'ROOM'].includes(d.info?.type ?? '') &&
      !isReadOnlySecret(conversation_id) &&
      d.side !== 'ASKED' && { icon: 'minus', name: t.clear, act: clear(false) },
    (Boolean(d.peer) || isSaved(d) || isService(d)) && {
      icon: 'bin',
      name: secret ? t.endSecretChat : t.deleteChat,
      bad: true,
      act: clear(true),
    },
    ...chatMenuItems.safety.all(d, position),
  ]);
}
