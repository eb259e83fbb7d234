// What happens when the user presses a message or a part of it.

import { displayName, type Message } from '@kith/sdk';
import { hasPermission, hasPosts, moderates } from '@kith/sdk/dialog';
import { isEncryptedFile } from '@kith/sdk/encrypted-refs';
import { isSafeUrl } from '@kith/sdk/rich-text/spans';
import type { FilePlace } from '@kith/sdk/types';
import { useMemo, useRef, useState } from 'react';
import { Pressable, StyleSheet, View } from 'react-native';
import { useSettings } from './context.js';
import { Label, touchSize, type MenuAction } from './controls.js';
import { copyAction } from './copy.js';
import { readEncrypted, reportOf } from './encryption/messages.js';
import { useOptionalEncryption } from './encryption/state.js';
import { fetchLink } from './files.js';
import { previewOf } from './format.js';
import type { RowHandlers } from './message-row.js';
import { blockAction, reportAction, unblockAction } from './moderation.js';
import { PhotoViewer } from './photo-viewer.js';
import { useMenu } from './use-menu.js';

const quickReactions = ['👍', '❤️', '😂', '😮', '😢', '🙏'];

/** A message's menu offers only the actions that have a callback. */
export interface MessageCallbacks {
  onReply?(message: Message): void;
  onEdit?(message: Message): void;
  /** Receives the seq of the thread's first message. */
  onOpenThread?(seq: number): void;
}

/** useMessageActions returns handlers that never change, and the overlays that they open. */
export function useMessageActions(chatId: number, { onReply, onEdit, onOpenThread }: MessageCallbacks) {
  const menus = useMenu();
  const { client, strings, run, setMenu } = menus;
  const { platform } = useSettings();
  const encryption = useOptionalEncryption();
  const [photo, setPhoto] = useState<FilePlace>();

  function toggleReaction({ seq, reactions }: Message, emoji: string) {
    const isOwn = reactions.some((reaction) => reaction.mine && reaction.emoji === emoji);
    run(client.react(chatId, seq!, isOwn ? [] : [emoji]));
  }

  /** An unsigned channel post has no sender, so the user's role decides. */
  function changeActions(message: Message): (MenuAction | false | undefined)[] {
    const dialog = client.chats.peek().find((chat) => chat.id === chatId)?.dialog;
    const isOwn = message.sender === client.userId || (dialog && hasPosts(dialog) && hasPermission(dialog, 'send'));
    const isModerator = dialog && !dialog.peer && moderates(dialog, 'DELETE_MESSAGES');
    const remove = { label: strings.delete, destructive: true };
    const confirmed = { ...remove, onPress: () => run(client.delete(chatId, message.seq!)) };
    const isEditable = isOwn && message.text !== '' && !message.event?.body.forwarded;
    return [
      isEditable && onEdit && { label: strings.edit, onPress: () => void onEdit(message) },
      (isOwn || isModerator) && { ...remove, onPress: () => ({ title: strings.deleteQuestion, actions: [confirmed] }) },
      ...(isOwn ? [] : otherActions(message)),
    ];
  }

  const unsentActions = (message: Message) => [
    message.error && message.content.text && onEdit && { label: strings.edit, onPress: () => void onEdit(message) },
    { label: strings.delete, destructive: true, onPress: () => run(client.outbox.discard(message.id)) },
  ];

  const otherActions = ({ seq, sender }: Message) => [
    encryption?.chats.peek().has(chatId)
      ? reportAction(menus, () => reportOf(encryption, chatId, seq!, sender), strings.reportDiscloses)
      : reportAction(menus, { conversation_id: chatId, seq }),
    sender !== '' && blockOrUnblock(sender),
  ];

  function blockOrUnblock(userId: string): MenuAction {
    const user = client.user(userId).peek();
    return user.blocked ? unblockAction(menus, userId) : blockAction(menus, userId, displayName(user));
  }

  function openMenu(message: Message) {
    const { seq, content } = message;
    const title = previewOf(content, strings);
    if (!seq) return setMenu({ title, actions: unsentActions(message) });
    const react = (emoji: string) => {
      setMenu(undefined);
      toggleReaction(message, emoji);
    };
    setMenu({
      title,
      content: <QuickReactions onPick={react} />,
      actions: [
        onReply && { label: strings.reply, onPress: () => void onReply(message) },
        onOpenThread && { label: strings.replyInThread, onPress: () => void onOpenThread(seq) },
        copyAction(message.text, strings, run),
        ...changeActions(message),
      ],
    });
  }

  /** A link whose text is not its URL could be misleading, so the user sees the URL first. */
  function openLink(url: string, text: string) {
    if (!isSafeUrl(url)) return;
    const open = () => run(platform.openUrl(url));
    if ([text, `https://${text}`, `mailto:${text}`].includes(url) && !/^https?:\/\/[^/]*@/i.test(url)) return open();
    const content = <Label style={styles.url}>{url}</Label>;
    setMenu({ title: strings.openLink, content, actions: [{ label: strings.open, onPress: open }] });
  }

  function openFile(place: FilePlace, isPhoto: boolean, name = strings.contentTypes.file!) {
    if (isPhoto) setPhoto(place);
    else if (encryption && isEncryptedFile(place.ref))
      run(readEncrypted(encryption, place.ref!).then((bytes) => platform.saveFile(bytes, name)));
    else run(fetchLink(client, place).then(platform.openUrl));
  }

  const current: RowHandlers = {
    openMenu,
    openLink,
    openFile,
    toggleReaction,
    openThread: (seq) => onOpenThread?.(seq),
  };
  const latest = useRef(current);
  latest.current = current;
  const handlers = useMemo<RowHandlers>(
    () => ({
      openMenu: (message) => latest.current.openMenu(message),
      openThread: (seq) => latest.current.openThread(seq),
      openLink: (url, text) => latest.current.openLink(url, text),
      openFile: (place, isPhoto) => latest.current.openFile(place, isPhoto),
      toggleReaction: (message, emoji) => latest.current.toggleReaction(message, emoji),
    }),
    [],
  );
  const overlays = (
    <>
      {menus.sheet}
      {photo && <PhotoViewer place={photo} onClose={() => setPhoto(undefined)} />}
    </>
  );
  return { handlers, overlays };
}

function QuickReactions({ onPick }: { onPick(emoji: string): void }) {
  const { strings } = useSettings();
  return (
    <View style={styles.reactions}>
      {quickReactions.map((emoji) => (
        <Pressable
          key={emoji}
          role="button"
          aria-label={strings.reactWith(emoji)}
          onPress={() => onPick(emoji)}
          style={styles.reaction}
        >
          <Label style={styles.emoji}>{emoji}</Label>
        </Pressable>
      ))}
    </View>
  );
}

const styles = StyleSheet.create({
  url: { paddingHorizontal: 16, paddingBottom: 8 },
  reactions: { flexDirection: 'row', flexWrap: 'wrap', justifyContent: 'space-around', padding: 8 },
  reaction: { minWidth: touchSize, minHeight: touchSize, alignItems: 'center', justifyContent: 'center' },
  emoji: { fontSize: 26 },
});
