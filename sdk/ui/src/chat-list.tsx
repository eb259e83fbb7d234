import type { Chat } from '@kith/sdk';
import { useChats, useKith, useStatus } from '@kith/sdk/react';
import { FlashList } from '@shopify/flash-list';
import { memo, useCallback, useMemo, useRef, type ReactNode } from 'react';
import { Pressable, StyleSheet, View } from 'react-native';
import { ListCell } from './accessibility.js';
import { ChatAvatar } from './avatar.js';
import { useSettings } from './context.js';
import { Label, Placeholder, styles as common } from './controls.js';
import { Covered } from './covered.js';
import { DeviceNotice, useEncryptionPage } from './encryption/notices.js';
import { formatListTime, previewOf, titleOf, useAuthorName } from './format.js';
import { OrphanedMessages, StatusBanner } from './status.js';

export interface ChatListProps {
  onSelect(chat: Chat): void;
  /** Lists only the chats with this custom type. An empty string selects those without one. */
  customType?: string;
  /** Chooses the chats to list. The default omits archived ones. */
  filter?(chat: Chat): boolean;
  /** Returns a chat's row. A row of your own handles its presses. Keep this function the same between renders. */
  renderRow?(chat: Chat, defaultRow: ReactNode): ReactNode;
  /** Returns the line of text below a chat's title. Keep this function the same between renders. */
  renderPreview?(chat: Chat, defaultPreview: string): ReactNode;
  /** Adds a button to the banner that appears when the session has ended. */
  onSignIn?(): void;
}

const isNotArchived = (chat: Chat) => !chat.archived;
const keyOf = (chat: Chat) => String(chat.id);

/** A new message moves its chat to the top, which must not scroll the list. */
const keepScrollOffset = { disabled: true };

/** ChatList lists the user's chats and message requests. It fills its parent. */
export function ChatList(props: ChatListProps) {
  const { onSelect, customType, filter = isNotArchived, renderRow, renderPreview, onSignIn } = props;
  const { theme, strings } = useSettings();
  const all = useChats({ customType });
  const isSynced = useStatus() === 'online';
  const chats = useMemo(() => all.filter(filter), [all, filter]);
  const latestOnSelect = useRef(onSelect);
  latestOnSelect.current = onSelect;
  const select = useCallback((chat: Chat) => latestOnSelect.current(chat), []);
  const renderItem = useCallback(
    ({ item }: { item: Chat }) => {
      const row = <ChatRow chat={item} onSelect={select} renderPreview={renderPreview} />;
      return <>{renderRow ? renderRow(item, row) : row}</>;
    },
    [select, renderRow, renderPreview],
  );
  const { page, openPage, closePage } = useEncryptionPage();
  return (
    <Covered by={page} onBack={closePage}>
      <View style={[common.fill, { backgroundColor: theme.background }]}>
        <StatusBanner onSignIn={onSignIn} />
        <DeviceNotice openPage={openPage} />
        <OrphanedMessages />
        {chats.length ? (
          <FlashList
            aria-label={strings.chats}
            data={chats}
            CellRendererComponent={ListCell}
            keyExtractor={keyOf}
            renderItem={renderItem}
            maintainVisibleContentPosition={keepScrollOffset}
          />
        ) : (
          <Placeholder text={isSynced ? strings.noChats : strings.loading} />
        )}
      </View>
    </Covered>
  );
}

type ChatRowProps = Pick<ChatListProps, 'onSelect' | 'renderPreview'> & { chat: Chat };

const ChatRow = memo(function ChatRow({ chat, onSelect, renderPreview }: ChatRowProps) {
  const { theme, strings, locale } = useSettings();
  const { userId } = useKith();
  const last = chat.lastMessage;
  const author = useAuthorName(chat.peer ? undefined : last);
  const prefix = last?.sender === userId ? strings.you : author;
  const noPreview = chat.dialog.state?.last ? strings.deletedMessage : strings.noMessages;
  const preview = last ? [prefix, previewOf(last.content, strings)].filter(Boolean).join(': ') : noPreview;
  const title = titleOf(chat, strings);
  const time = last ? formatListTime(last.at, locale) : '';
  const badge = chat.isRequest ? strings.request : chat.unread > 0 && chat.unread.toLocaleString(locale);
  const badgeLabel = chat.isRequest ? strings.request : strings.unread(chat.unread);
  return (
    <Pressable
      role="button"
      onPress={() => onSelect(chat)}
      style={({ pressed }) => [styles.row, pressed && { backgroundColor: theme.fill }]}
    >
      <ChatAvatar chat={chat} title={title} size={48} />
      <View style={common.fill}>
        <View style={styles.line}>
          <Label numberOfLines={1} style={[common.shrink, common.bold]}>
            {title}
          </Label>
          <Label small style={styles.time}>
            {time}
          </Label>
        </View>
        <View style={styles.line}>
          <Label numberOfLines={1} color={theme.secondaryText} style={common.shrink}>
            {renderPreview ? renderPreview(chat, preview) : preview}
          </Label>
          {badge ? (
            <View
              role="img"
              aria-label={badgeLabel}
              style={[styles.badge, { backgroundColor: chat.muted ? theme.secondaryText : theme.accent }]}
            >
              <Label small color={theme.onAccent} style={common.bold}>
                {badge}
              </Label>
            </View>
          ) : null}
        </View>
      </View>
    </Pressable>
  );
});

const styles = StyleSheet.create({
  row: { flexDirection: 'row', alignItems: 'center', gap: 12, paddingHorizontal: 16, paddingVertical: 10 },
  line: { flexDirection: 'row', alignItems: 'center', justifyContent: 'space-between', gap: 8, minHeight: 24 },
  time: { flexShrink: 0 },
  badge: { minWidth: 22, alignItems: 'center', paddingHorizontal: 7, paddingVertical: 2, borderRadius: 99 },
});
