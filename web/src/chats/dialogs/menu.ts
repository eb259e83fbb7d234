// The context menu of a chat list row.

import { openMissed } from '../../messaging/catchup/entry.ts';
import { canStartSecretChat, loadFormerChat, loadSecretActions } from '../../e2ee/encryption/feature.tsx';
import { isSecret } from '../../store/encryption.ts';
import { canBeInFolder } from '../folders/rules.ts';
import { loadFolderSheets } from '../folders/state.ts';
import { isAssistant, isMuted, isSaved, isService, type Dialog } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { enqueue } from '../../store/outbox.ts';
import { updateDialog, chats, person } from '../../store/state.ts';
import { menuPosition, openMenu, type MenuItem, type MenuPosition } from '../../ui/menu.tsx';
import { t } from '../../i18n/index.ts';
import { updateSetting, mute, muteFor, muteChoices, mutedUntilLabel, markUnread } from '../../store/chat-settings.ts';
import { isRequested, isTranslatable, loadTranslationView } from '../../automation/translate/state.ts';
import { hasThreads } from '../../store/threads.ts';
import { hasUnread, unreadThreads } from '../../store/tribe-activity.ts';
import { navigate, toChat } from '../../route.ts';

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

/** secretChatItem returns the menu item that sets a secret chat's timer, or starts a secret chat from a direct chat. */
function secretChatItem({ conversation_id: chat = 0, peer, side }: Dialog, place: MenuPosition): MenuItem | false {
  const back = document.activeElement as HTMLElement | null;
  if (isSecret(chat))
    return {
      icon: 'hourglass',
      name: t.selfDestruct,
      act: async () => (await loadSecretActions()).openTimerMenu(place, chat, back),
    };
  return (
    !side &&
    canStartSecretChat(peer) && {
      icon: 'lock',
      name: t.startSecretChat,
      act: async () => (await loadSecretActions()).startSecretChat(peer!),
    }
  );
}

export function chatMenu(event: Event, d: Dialog) {
  const conversation_id = d.conversation_id!;
  if (d.former) {
    const act = async () => (await loadFormerChat()).confirmDeleteFormer(d);
    return openMenu(event, t.whatToDo, [{ icon: 'bin', name: t.deleteChat, bad: true, act }]);
  }
  const { pinned = 0, archived = false } = d.settings ?? {};
  const pins = chats.value.filter((c) => c.settings?.pinned).length;
  const secret = isSecret(conversation_id);
  const clear = (deleteChat: boolean) => async () =>
    secret
      ? (await loadSecretActions())[deleteChat ? 'confirmEnd' : 'confirmClearSecret'](d)
      : (await import('./clear.tsx')).confirmClear(d, deleteChat);
  openMenu(event, t.whatToDo, [
    {
      icon: 'pin',
      name: pinned ? t.unpin : t.pin,
      act() {
        const place = pinned ? 0 : pins + 1;
        updateSetting(d, 'pinned', place, enqueue('Dialogs.SetPinned', { conversation_id, place }));
      },
    },
    !isSaved(d) && muteItem(d, menuPosition(event)),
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
    secretChatItem(d, menuPosition(event)),
    hasThreads(d) &&
      !isEncrypted(conversation_id) && {
        icon: 'thread',
        name: t.threads,
        act: () => navigate(toChat(conversation_id, 'threads')),
      },
    canBeInFolder(d) &&
      !secret && {
        icon: 'folder',
        name: t.addToFolder,
        act: async () => (await loadFolderSheets()).showAddToFolder(d),
      },
    !isSaved(d) &&
      !isEncrypted(conversation_id) && {
        icon: 'clock',
        name: t.whatMissed,
        act: () => void openMissed(conversation_id),
      },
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
    isTranslatable(d) && {
      icon: 'globe',
      name: isRequested(d) ? t.originalOnly : t.translate,
      act: async () => (await loadTranslationView()).toggle(`${conversation_id}`),
    },
    !['PAGE', 'TRIBE', 'THREAD', 'ROOM'].includes(d.info?.type ?? '') &&
      d.side !== 'ASKED' && { icon: 'minus', name: t.clear, act: clear(false) },
    (Boolean(d.peer) || isSaved(d) || isService(d)) && {
      icon: 'bin',
      name: secret ? t.endSecretChat : t.deleteChat,
      bad: true,
      act: clear(true),
    },
    Boolean(d.peer) &&
      !person(d.peer!).gone &&
      !isAssistant(d.peer) && {
        icon: 'block',
        name: isBlocked(d) ? t.unblock : t.block,
        bad: !isBlocked(d),
        act: async () => {
          const ways = await import('../../users/people/actions.tsx');
          (isBlocked(d) ? ways.unblock : ways.confirmBlock)(d.peer!);
        },
      },
  ]);
}

/** isBlocked reports whether the user has blocked a chat's peer. Secret chats have no side. */
const isBlocked = (d: Dialog) => d.side === 'CLOSED' || Boolean(person(d.peer!).blocked);
