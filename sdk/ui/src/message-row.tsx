import type { Message, Thread } from '@kith/sdk';
import { useKith } from '@kith/sdk/react';
import type { FilePlace } from '@kith/sdk/types';
import { memo, type ReactNode } from 'react';
import { Platform, Pressable, StyleSheet, View } from 'react-native';
import { UserAvatar } from './avatar.js';
import { useSettings } from './context.js';
import { Label, styles as common, TextButton } from './controls.js';
import { formatDay, formatTime, previewOf, useAuthorName } from './format.js';
import type { OpenLink } from './formatted-text.js';
import { Icon } from './icon.js';
import { MessageContent } from './message-content.js';

/** RenderMessage returns the content of a message's bubble. To keep the usual content, return `defaultContent`. */
export type RenderMessage = (message: Message, defaultContent: ReactNode) => ReactNode;

/** RowHandlers never change, so that rows can skip rendering. */
export interface RowHandlers {
  openMenu(message: Message): void;
  openThread(seq: number): void;
  openLink: OpenLink;
  openFile(place: FilePlace, isPhoto: boolean, name?: string): void;
  toggleReaction(message: Message, emoji: string): void;
}

interface RowProps {
  chatId: number;
  message: Message;
  thread?: Thread;
  startsDay: boolean;
  startsUnread: boolean;
  /** A group is a run of messages from one author. */
  startsGroup: boolean;
  endsGroup: boolean;
  showsAuthors: boolean;
  showsPhotos: boolean;
  handlers: RowHandlers;
  renderMessage?: RenderMessage;
}

export const avatarSize = 30;

export const MessageRow = memo(function MessageRow(props: RowProps) {
  const { chatId, message, thread, startsDay, startsGroup, endsGroup, showsAuthors, handlers } = props;
  const { theme, strings, locale } = useSettings();
  const isOwn = message.sender === useKith().userId;
  const author = useAuthorName(message);
  const isSystem = Boolean(message.event?.body.system);
  const isDeleted = message.placeholder === 'deleted';
  const openMenu = () => void (isDeleted || handlers.openMenu(message));
  const content = (
    <MessageContent
      chatId={chatId}
      message={message}
      showsPhotos={props.showsPhotos}
      onOpenLink={handlers.openLink}
      onOpenFile={handlers.openFile}
      onLongPress={openMenu}
    />
  );
  const tail = endsGroup && !isSystem && (isOwn ? styles.ownTail : styles.otherTail);
  const colors = { backgroundColor: isOwn ? theme.accentFill : theme.fill, borderRadius: theme.radius };
  const system = isSystem && [styles.system, { borderColor: theme.border }];
  const showsName = !isOwn && author !== '' && (message.imported || (showsAuthors && startsGroup));
  return (
    <View style={startsGroup ? styles.firstRow : styles.row}>
      {startsDay && (
        <Label small role="heading" style={styles.day}>
          {formatDay(message.at, strings, locale)}
        </Label>
      )}
      {props.startsUnread && (
        <View style={[styles.unread, { backgroundColor: theme.fill }]}>
          <Label small role="heading" color={theme.accentText} style={[common.bold, common.centered]}>
            {strings.newMessages}
          </Label>
        </View>
      )}
      <View
        role={isSystem ? 'note' : undefined}
        style={[styles.line, isOwn && styles.ownLine, isSystem && styles.systemLine]}
      >
        {showsAuthors && !isOwn && !isSystem && (
          <View style={styles.avatar}>
            {endsGroup && message.sender !== '' && (
              <UserAvatar userId={message.sender} chatId={chatId} size={avatarSize} />
            )}
          </View>
        )}
        {/* The bubble is not one accessible element, because that would hide its links and buttons. */}
        <Pressable
          accessible={false}
          tabIndex={-1}
          onLongPress={openMenu}
          {...rightClick(openMenu)}
          style={[styles.bubble, colors, tail, system]}
        >
          {showsName && (
            <Label small numberOfLines={1} color={theme.accentText} style={common.bold}>
              {author}
            </Label>
          )}
          {message.event?.body.forwarded && <Label small>{strings.forwarded}</Label>}
          {message.event?.body.generated?.agent && (
            <Label small>{strings.viaAgent(message.event.body.generated.provider ?? '')}</Label>
          )}
          {message.event?.body.reply_to ? <Quote message={message} /> : null}
          {isDeleted && <Label small>{strings.deletedMessage}</Label>}
          {!isDeleted && (props.renderMessage ? props.renderMessage(message, content) : content)}
          <Reactions message={message} onToggle={handlers.toggleReaction} />
          <Details message={message} author={isOwn ? strings.you : author} onPress={openMenu} />
          {thread && (
            <Pressable role="button" onPress={() => handlers.openThread(thread.rootSeq)} style={styles.thread}>
              <Label small color={theme.accentText} style={common.bold}>
                {[strings.replies(thread.replies), thread.unread && strings.unread(thread.unread)]
                  .filter(Boolean)
                  .join(' · ')}
              </Label>
            </Pressable>
          )}
        </Pressable>
      </View>
      {message.error && <Failure message={message} />}
    </View>
  );
});

function rightClick(open: () => void) {
  const onContextMenu = (event: { preventDefault(): void }) => {
    event.preventDefault();
    open();
  };
  return Platform.OS === 'web' ? { onContextMenu } : {};
}

function Quote({ message }: { message: Message }) {
  const { theme, strings } = useSettings();
  const { replied, replied_by = '' } = message.event!.body;
  const author = useAuthorName({ sender: replied_by, imported: replied?.imported });
  return (
    <View style={[styles.quote, { borderColor: theme.accent }]}>
      {author !== '' && (
        <Label small numberOfLines={1} color={theme.accentText} style={common.bold}>
          {author}
        </Label>
      )}
      <Label small numberOfLines={2}>
        {replied?.content ? previewOf(replied.content, strings) : strings.deletedMessage}
      </Label>
    </View>
  );
}

function Reactions({ message, onToggle }: { message: Message; onToggle: RowHandlers['toggleReaction'] }) {
  const { theme, locale } = useSettings();
  if (!message.reactions.length) return null;
  return (
    <View style={styles.reactions}>
      {message.reactions.map(({ emoji, count, mine }) => (
        <Pressable
          key={emoji}
          role="checkbox"
          aria-checked={mine}
          hitSlop={8}
          onPress={() => onToggle(message, emoji)}
          style={[styles.reaction, { backgroundColor: mine ? theme.accent : theme.background }]}
        >
          <Label small color={mine ? theme.onAccent : theme.text}>
            {emoji} {count.toLocaleString(locale)}
          </Label>
        </Pressable>
      ))}
    </View>
  );
}

const receiptIcons = { pending: 'clock', sent: 'check', delivered: 'doubleCheck', read: 'doubleCheck' } as const;

/** Details shows the time and the receipt. It also opens the menu, for users who cannot press and hold. */
function Details({ message, author, onPress }: { message: Message; author: string; onPress(): void }) {
  const { theme, strings, locale } = useSettings();
  const receipt = message.status === 'pending' ? 'pending' : message.receipt;
  const { generated } = message.event?.body ?? {};
  const isByModel = generated && !generated.notice && !generated.agent;
  const ending = generated?.ending ?? 'COMPLETE';
  const marks = [
    isByModel && strings.generated,
    ending === 'STOPPED' && strings.stopped,
    isByModel && !['COMPLETE', 'STOPPED'].includes(ending) && strings.unfinished,
    message.imported && strings.imported,
    message.event?.body.edited_at && strings.edited,
  ];
  const text = [...marks, formatTime(message.at, locale)].filter(Boolean).join(' · ');
  const label = [author, text, receipt && strings.receipts[receipt], strings.messageActions].filter(Boolean).join(', ');
  return (
    <Pressable role="button" aria-label={label} hitSlop={12} onPress={onPress} style={styles.details}>
      <Label small style={styles.time}>
        {text}
      </Label>
      {receipt && (
        <Icon name={receiptIcons[receipt]} size={15} color={receipt === 'read' ? theme.accent : theme.secondaryText} />
      )}
    </Pressable>
  );
}

function Failure({ message: { id, error } }: { message: Message }) {
  const { outbox } = useKith();
  const { theme, strings } = useSettings();
  return (
    <View role="alert" style={styles.failure}>
      <Label small color={theme.danger}>
        {strings.notSent}: {strings.error(error!)}
      </Label>
      <View style={styles.line}>
        <TextButton label={strings.retry} onPress={() => outbox.retry(id)} />
        <TextButton label={strings.delete} destructive onPress={() => outbox.discard(id)} />
      </View>
    </View>
  );
}

export const styles = StyleSheet.create({
  row: { paddingHorizontal: 10, paddingTop: 2 },
  firstRow: { paddingHorizontal: 10, paddingTop: 10 },
  day: { textAlign: 'center', fontWeight: '600', paddingTop: 4, paddingBottom: 12 },
  unread: { marginHorizontal: -10, marginVertical: 8, paddingVertical: 5 },
  line: { flexDirection: 'row', alignItems: 'flex-end', gap: 6 },
  ownLine: { justifyContent: 'flex-end' },
  systemLine: { justifyContent: 'center' },
  system: { borderWidth: 1, backgroundColor: 'transparent' },
  avatar: { width: avatarSize },
  bubble: { maxWidth: '82%', gap: 2, paddingHorizontal: 12, paddingTop: 7, paddingBottom: 5, cursor: 'auto' },
  ownTail: { borderBottomEndRadius: 5 },
  otherTail: { borderBottomStartRadius: 5 },
  quote: { borderStartWidth: 3, paddingStart: 8, marginVertical: 3 },
  reactions: { flexDirection: 'row', flexWrap: 'wrap', gap: 4, marginTop: 3 },
  reaction: { paddingHorizontal: 9, paddingVertical: 4, borderRadius: 99 },
  details: { flexDirection: 'row', alignItems: 'center', alignSelf: 'flex-end', gap: 3 },
  time: { fontSize: 12 },
  thread: { minHeight: 32, justifyContent: 'center' },
  failure: { alignItems: 'flex-end', paddingTop: 4, paddingStart: 40 },
});
