import type { Message } from '@kith/sdk';
import { useChat, useKith, useStatus, useThreads, useTimeline } from '@kith/sdk/react';
import { FlashList, type FlashListRef, type ListRenderItemInfo } from '@shopify/flash-list';
import { useEffect, useMemo, useRef, useState } from 'react';
import { AppState, StyleSheet, View, type NativeScrollEvent } from 'react-native';
import { Announcement, ListCell } from './accessibility.js';
import { useSettings } from './context.js';
import { IconButton, Notice, Placeholder, styles as common } from './controls.js';
import { isSameDay, previewOf, useAuthorName } from './format.js';
import { useMessageActions, type MessageCallbacks } from './message-actions.js';
import { MessageRow, type RenderMessage } from './message-row.js';
import { Streams } from './streams.js';
import { useUnread } from './unread.js';

export interface MessageListProps extends MessageCallbacks {
  /** The ID of a chat, or of a thread from `openThread`. */
  chatId: number;
  /** Keep this function the same between renders, or every visible message renders again. */
  renderMessage?: RenderMessage;
  /** Pass false while another screen covers the list, so that new messages stay unread. */
  isFocused?: boolean;
}

/** Messages from one author are grouped unless they are further apart than this, in ms. */
const maxGroupGap = 5 * 60_000;

/** Within this distance of its end, in points, the list follows new messages. */
const endDistance = 80;

/** How long after a jump the heights of rows can still be estimates, in ms. */
const layoutDelay = 300;

const keepPosition = { startRenderingFromBottom: true };

const keyOf = (message: Message) => message.id;

/** fitsOnScreen reports whether the rows from `index` on are all visible at once. */
const fitsOnScreen = (list: FlashListRef<Message>, index: number) =>
  list.getChildContainerDimensions().height - (list.getLayout(index)?.y ?? 0) <= list.getWindowSize().height;

const continuesGroup = (before?: Message, after?: Message) =>
  before !== undefined &&
  after !== undefined &&
  before.sender === after.sender &&
  before.event?.body.system === after.event?.body.system &&
  before.imported?.author === after.imported?.author &&
  after.at - before.at <= maxGroupGap &&
  isSameDay(before.at, after.at);

/**
 * MessageList shows the messages of a chat or thread, loads older ones, and marks the visible ones as read. A chat opens
 * at its first unread message. The list fills its parent.
 */
export function MessageList(props: MessageListProps) {
  return <List key={props.chatId} {...props} />;
}

function List({ chatId, renderMessage, isFocused = true, ...callbacks }: MessageListProps) {
  const { theme, strings } = useSettings();
  const { userId } = useKith();
  const chat = useChat(chatId);
  const status = useStatus();
  const isOnline = status === 'online';
  const { messages, hasOlder, loadOlder, markRead } = useTimeline(chatId);
  const threads = useThreads(callbacks.onOpenThread && chatId, messages[0]?.seq);
  const threadsBySeq = useMemo(() => new Map(threads.map((thread) => [thread.rootSeq, thread])), [threads]);
  const { handlers, overlays } = useMessageActions(chatId, callbacks);
  const list = useRef<FlashListRef<Message>>(null);
  const [isAtEnd, setAtEnd] = useState(true);
  const [olderFailed, setOlderFailed] = useState(false);
  const [isLoadingOlder, setLoadingOlder] = useState(false);
  const lastOffset = useRef(0);

  const last = messages.at(-1);
  const isRequest = Boolean(chat?.isRequest);
  const isInView = useIsAppActive() && isFocused;
  const isSending = last?.sender === userId && last.status === 'pending';
  const unread = useUnread({
    chat,
    messages,
    isInView,
    canLoadOlder: hasOlder && !olderFailed,
    isLoadingOlder,
    isBusy: !isAtEnd || isSending,
  });
  useEffect(() => {
    if (unread.needsOlder && isOnline && !isLoadingOlder) fetchOlder();
  }, [unread.needsOlder, isOnline, isLoadingOlder, messages.length]);

  // The list jumps by mounting again, because scrolling would race with its own initial scroll.
  const { jump, isJumping } = unread;
  const isSettled = !unread.isPending && !isJumping;
  const isReading = isInView && isSettled;
  const lastSeq = messages.findLast((message) => message.seq)?.seq;
  function readVisible() {
    if (!isReading || !list.current) return;
    const seq = isAtEnd ? lastSeq : messages[list.current.computeVisibleIndices().endIndex]?.seq;
    if (seq) markRead(seq);
  }
  useEffect(readVisible, [isReading, isAtEnd, lastSeq, markRead]);

  const sendingId = isSending ? last.id : undefined;
  useEffect(() => {
    if (sendingId) setAtEnd(true);
  }, [sendingId]);

  const followEnd = () => {
    if (isSettled && isAtEnd) list.current?.scrollToEnd({ animated: false });
  };
  useEffect(followEnd, [isSettled, isAtEnd]);

  const [loadedKey, setLoadedKey] = useState<number>();
  useEffect(() => {
    if (!isJumping || loadedKey !== jump.key) return;
    const timer = setTimeout(() => {
      setAtEnd(!list.current || jump.index === undefined || fitsOnScreen(list.current, jump.index));
      unread.finishJump(jump.key);
    }, layoutDelay);
    return () => clearTimeout(timer);
  }, [isJumping, loadedKey, jump]);

  /** Only scrolling up leaves the end. The distance also grows when a message arrives or the keyboard opens. */
  function onScroll({ contentOffset, contentSize, layoutMeasurement }: NativeScrollEvent) {
    if (!layoutMeasurement.height) return; // In a browser, a list reports one more scroll after it is unmounted.
    const distance = contentSize.height - layoutMeasurement.height - contentOffset.y;
    const isUpward = contentOffset.y < lastOffset.current;
    lastOffset.current = contentOffset.y;
    // Loading unread messages also moves the list, which must not cancel the jump to them.
    if (isJumping || (unread.isPending && status !== 'connecting')) return;
    if (distance <= endDistance) setAtEnd(true);
    else if (isUpward) setAtEnd(false);
    readVisible();
  }

  function fetchOlder() {
    setOlderFailed(false);
    if (!hasOlder) return;
    setLoadingOlder(true);
    loadOlder()
      .catch(() => setOlderFailed(true))
      .finally(() => setLoadingOlder(false));
  }

  const showsAuthors = !chat?.peer && chat?.dialog.info?.type !== 'CHANNEL';
  const streams = <Streams chatId={chatId} showsAuthors={showsAuthors} onOpenLink={handlers.openLink} />;

  // The list recycles rows. The key keeps one message's state, such as an open spoiler, from reaching another.
  const renderItem = ({ item, index }: ListRenderItemInfo<Message>) => (
    <MessageRow
      key={item.id}
      chatId={chatId}
      message={item}
      thread={threadsBySeq.get(item.seq ?? 0)}
      startsDay={index === 0 || !isSameDay(messages[index - 1]?.at ?? 0, item.at)}
      startsUnread={index === unread.index}
      startsGroup={!continuesGroup(messages[index - 1], item)}
      endsGroup={!continuesGroup(item, messages[index + 1])}
      showsAuthors={showsAuthors}
      showsPhotos={!isRequest}
      handlers={handlers}
      renderMessage={renderMessage}
    />
  );

  const isEmpty = chat ? !chat.lastMessage : isOnline;
  return (
    <View style={[common.fill, { backgroundColor: theme.background }]}>
      {olderFailed && <Notice text={strings.olderFailed} action={{ label: strings.retry, onPress: fetchOlder }} />}
      {messages.length ? (
        <FlashList
          key={jump.key}
          ref={list}
          aria-label={strings.messages}
          data={messages}
          CellRendererComponent={ListCell}
          ListFooterComponent={streams}
          keyExtractor={keyOf}
          renderItem={renderItem}
          maintainVisibleContentPosition={keepPosition}
          initialScrollIndex={jump.index && Math.min(jump.index, messages.length - 1)}
          onLoad={() => setLoadedKey(jump.key)}
          onStartReached={fetchOlder}
          onScroll={(event) => onScroll(event.nativeEvent)}
          onContentSizeChange={followEnd}
          onLayout={followEnd}
          keyboardDismissMode="interactive"
          keyboardShouldPersistTaps="handled"
          contentContainerStyle={styles.content}
        />
      ) : (
        <>
          <Placeholder text={isEmpty ? strings.noMessages : strings.loading} />
          {streams}
        </>
      )}
      {!isAtEnd && (
        <View style={styles.toEnd}>
          <IconButton primary icon="down" label={strings.latestMessages} onPress={() => setAtEnd(true)} />
        </View>
      )}
      {last && isFocused && <NewMessageAnnouncement last={last} />}
      {overlays}
    </View>
  );
}

/** NewMessageAnnouncement speaks other people's messages that arrive while the list is shown. */
function NewMessageAnnouncement({ last }: { last: Message }) {
  const { userId } = useKith();
  const { strings } = useSettings();
  const [shownAt] = useState(last.at);
  const author = useAuthorName(last);
  const isNew = last.at > shownAt && last.sender !== userId;
  return <Announcement text={isNew ? [author, previewOf(last.content, strings)].filter(Boolean).join(': ') : ''} />;
}

function useIsAppActive(): boolean {
  const [state, setState] = useState(AppState.currentState);
  useEffect(() => {
    const subscription = AppState.addEventListener('change', setState);
    return () => subscription?.remove();
  }, []);
  return state !== 'background';
}

const styles = StyleSheet.create({
  content: { paddingBottom: 8 },
  toEnd: { position: 'absolute', end: 12, bottom: 12 },
});
