import type { Chat, KithClient } from '@kith/sdk';
import { hasPermission } from '@kith/sdk/dialog';
import { useChat, useKith, useOnline, useSignal, useStatus, useTimeline, useUser } from '@kith/sdk/react';
import { useEffect, useMemo, useState, type ReactNode } from 'react';
import { StyleSheet, View } from 'react-native';
import { ChatAvatar } from './avatar.js';
import { useSettings } from './context.js';
import { Header, IconButton, Label, Placeholder, styles as common, TextButton, type Action } from './controls.js';
import { Conversation, Screen, useOpenedId } from './conversation.js';
import { Covered } from './covered.js';
import { ChatNotices, useEncryptionPage, type OpenPage } from './encryption/notices.js';
import { SafetyNumberView } from './encryption/safety-number-view.js';
import { useDeviceState, useOptionalEncryption } from './encryption/state.js';
import { titleOf, useAuthorName } from './format.js';
import type { MessageListProps } from './message-list.js';
import { blockAction, leaveAction, reportAction, unblockAction } from './moderation.js';
import { OrphanedDraft, OrphanedMessages, StatusBanner } from './status.js';
import { ThreadView } from './thread-view.js';
import { useMenu } from './use-menu.js';

interface CommonProps extends Pick<MessageListProps, 'renderMessage' | 'isFocused'> {
  /** The composer's text, unless the user has a draft. */
  initialText?: string;
  /** Returns the header of an open chat. To show none, return null. */
  renderHeader?(chat: Chat, defaultHeader: ReactNode): ReactNode;
  /** Pass false to offer no threads, whose replies do not count as a chat's unread messages. */
  threads?: boolean;
  /** Adds a back button. */
  onBack?(): void;
  /** Opens a thread with your navigation. By default, the thread replaces the chat until the user goes back. */
  onOpenThread?(thread: { chatId: number; seq: number }): void;
  /** Adds a button to the banner that appears when the session has ended. */
  onSignIn?(): void;
}

/** Pass the ID of a chat, or that of a user to open the direct chat with them. */
export type ChatViewProps = CommonProps & ({ chatId: number; userId?: never } | { userId: string; chatId?: never });

/** ChatView is a whole chat screen, with a header, messages and a composer. It fills its parent. */
export function ChatView({ chatId, userId, ...props }: ChatViewProps) {
  const client = useKith();
  const { strings } = useSettings();
  const isSynced = useStatus() === 'online';
  const canEncrypt = Boolean(useOptionalEncryption());
  // openDirect would accept a message request, so it waits for the chat list, and runs only if that lacks the chat.
  const knownId = useSignal(
    client.chats,
    (chats) => chats.find((c) => userId && c.peer === userId && c.id > 0 && (canEncrypt || !c.encrypted))?.id,
  );
  const [hadChat, setHadChat] = useState<string>();
  if (knownId && hadChat !== userId) setHadChat(userId);
  const newPeer = isSynced && !knownId && hadChat !== userId ? userId : undefined;
  const open = useMemo(() => (newPeer ? () => client.openDirect(newPeer) : undefined), [client, newPeer]);
  const opened = useOpenedId(open);
  const chat = useChat(chatId ?? knownId ?? opened.id);
  if (chat) return <OpenChat key={chat.id} chat={chat} {...props} />;
  return (
    <Screen>
      <Header title="" onBack={props.onBack} />
      <StatusBanner onSignIn={props.onSignIn} />
      <OrphanedMessages />
      {chatId && <OrphanedDraft key={chatId} chatId={chatId} />}
      {isSynced && !newPeer ? <Placeholder text={strings.chatUnavailable} /> : opened.placeholder}
    </Screen>
  );
}

function OpenChat(props: CommonProps & { chat: Chat }) {
  const { chat, initialText, renderHeader, threads = true, onBack, onOpenThread, onSignIn, ...list } = props;
  const [threadSeq, setThreadSeq] = useState<number>();
  const { page, openPage, closePage } = useEncryptionPage();
  const header = <ChatHeader chat={chat} onBack={onBack} openPage={openPage} />;
  const footer = useFooter(chat);
  const { type, comments } = chat.dialog.info ?? {};
  const hasThreads = threads && !chat.encrypted && (type === 'GROUP' || (type === 'CHANNEL' && comments));
  const openThread = (seq: number) => (onOpenThread ? onOpenThread({ chatId: chat.id, seq }) : setThreadSeq(seq));
  const closeThread = () => setThreadSeq(undefined);
  const thread = threadSeq && (
    <ThreadView {...list} chatId={chat.id} seq={threadSeq} onSignIn={onSignIn} onBack={closeThread} />
  );
  return (
    <Covered by={page ?? thread} onBack={page ? closePage : closeThread}>
      <Screen>
        {renderHeader ? renderHeader(chat, header) : header}
        <StatusBanner onSignIn={onSignIn} />
        <ChatNotices chat={chat} openPage={openPage} />
        <Conversation
          {...list}
          chatId={chat.id}
          isFocused={list.isFocused !== false && !thread && !page}
          initialText={initialText}
          footer={footer}
          onOpenThread={hasThreads ? openThread : undefined}
        />
      </Screen>
    </Covered>
  );
}

function ChatHeader({ chat, onBack, openPage }: { chat: Chat; onBack?(): void; openPage: OpenPage }) {
  const menus = useMenu();
  const { strings } = menus;
  const { id, peer } = chat;
  const title = titleOf(chat, strings);
  const isBlocked = useUser(peer)?.blocked;
  const isOnline = useOnline(peer, id);
  const [typist = ''] = useTimeline(id).typing;
  const typistName = useAuthorName({ sender: typist });
  const members =
    chat.dialog.info?.type === 'GROUP' || chat.dialog.info?.type === 'CHANNEL' ? chat.dialog.info.members : 0;
  const canLeave = useCanLeave(Boolean(members));
  const hasSafetyNumber = useDeviceState() === 'ready' && chat.encrypted;
  const showSafetyNumber = () => openPage((page) => <SafetyNumberView userId={peer!} {...page} />);

  function subtitle() {
    if (typist) return peer ? strings.typing : strings.userTyping(typistName);
    if (members) return strings.members(members);
    return isOnline ? strings.online : '';
  }

  // Even if only the backend changes members, the user can leave to avoid someone whom they have blocked.
  const hasBlocked = (): boolean => menus.client.state.people.knownPeople().some((person) => person.blocked);
  const actions = () => [
    peer && hasSafetyNumber ? { label: strings.safetyNumber, onPress: showSafetyNumber } : undefined,
    reportAction(menus, { conversation_id: id > 0 ? id : undefined, user_id: peer }),
    peer && !isBlocked ? blockAction(menus, peer, title) : undefined,
    members && (canLeave || hasBlocked()) ? leaveAction(menus, id, title) : undefined,
  ];
  return (
    <Header
      title={title}
      subtitle={subtitle()}
      avatar={<ChatAvatar chat={chat} title={title} size={36} />}
      onBack={onBack}
    >
      {peer || members ? (
        <IconButton icon="more" label={strings.more} onPress={() => menus.setMenu({ title, actions: actions() })} />
      ) : null}
      {menus.sheet}
    </Header>
  );
}

/** Whether each client's user can leave chats, which is a policy of the tenant. */
const mayLeave = new WeakMap<KithClient, boolean>();

/** useCanLeave is false if only the app's backend changes members. It is true until the server has answered. */
function useCanLeave(isNeeded: boolean): boolean {
  const client = useKith();
  const isOnline = useStatus() === 'online';
  const [canLeave, setCanLeave] = useState(mayLeave.get(client) ?? true);
  useEffect(() => {
    if (!isNeeded || !isOnline || mayLeave.has(client)) return;
    client.call('Messages.Limits', {}).then(
      (limits) => {
        mayLeave.set(client, !limits.cannot_change_members);
        setCanLeave(!limits.cannot_change_members);
      },
      () => {}, // The server still refuses to let the user leave.
    );
  }, [client, isNeeded, isOnline]);
  return canLeave;
}

/** useFooter returns what replaces the composer, or undefined if the user can write. */
function useFooter(chat: Chat): ReactNode {
  const { client, strings, run, sheet } = useMenu();
  const peer = useUser(chat.peer);
  const device = useDeviceState();
  const footer = (text: string, ...actions: Action[]) => (
    <Footer text={text} actions={actions}>
      {sheet}
    </Footer>
  );
  if (peer?.blocked) return footer(strings.blocked, unblockAction({ client, strings, run }, peer.user_id));
  if (chat.isRequest)
    return footer(
      strings.requestFrom(chat.title),
      { label: strings.decline, destructive: true, onPress: () => run(client.decline(chat.id)) },
      { label: strings.accept, onPress: () => run(client.accept(chat.id)) },
    );
  if (chat.encrypted && device === 'unavailable') return footer(strings.encryptedChat);
  return hasPermission(chat.dialog, 'send') && !peer?.gone ? undefined : footer(strings.readOnly);
}

function Footer({ text, actions, children }: { text: string; actions: Action[]; children: ReactNode }) {
  const { theme } = useSettings();
  return (
    <View style={[styles.footer, { borderColor: theme.border }]}>
      <Label color={theme.secondaryText} style={common.centered}>
        {text}
      </Label>
      <View style={styles.actions}>
        {actions.map((action) => (
          <TextButton key={action.label} {...action} />
        ))}
      </View>
      {children}
    </View>
  );
}

const styles = StyleSheet.create({
  footer: { alignItems: 'center', padding: 12, borderTopWidth: 1 },
  actions: { flexDirection: 'row', flexWrap: 'wrap', gap: 24 },
});
