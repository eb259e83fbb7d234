// Suggests a group's members after “@”, and turns the chosen names into mentions.

import { displayName, type KithClient } from '@kith/sdk';
import { useChat, useKith, useStatus, useUser } from '@kith/sdk/react';
import type { Text as RichText, TextEntity } from '@kith/sdk/types';
import { useEffect, useRef, useState, type ReactNode } from 'react';
import { Pressable, ScrollView, StyleSheet } from 'react-native';
import { UserAvatar } from './avatar.js';
import { Label, touchSize } from './controls.js';

/** The search runs on the device, so it covers only this many members of a larger group. */
const maxMembers = 200;

/** A Mention is the range of a chosen name in the draft, including its “@”. */
type Mention = Required<TextEntity>;

interface Mentions {
  /** The matching members, while the user types a name. */
  suggestions: ReactNode;
  /** Call it with the field's next text. */
  onChange(next: string): void;
  /** Returns the trimmed draft with its mentions. */
  toRichText(): RichText;
}

/** useMentions tracks the mentions in a draft. `onPick` receives the draft with the chosen name. */
export function useMentions(chatId: number, draft: string, onPick: (next: string) => void): Mentions {
  const groupId = useKith().state.threads.rootOf(chatId)?.chat ?? chatId;
  const isGroup = useChat(groupId)?.dialog.info?.type === 'GROUP';
  const mentions = useRef<Mention[]>([]);
  const [cursor, setCursor] = useState(0);
  const query = isGroup ? /(?:^|\s)@([^\s@]*)$/.exec(draft.slice(0, cursor))?.[1] : undefined;

  /** replace records that the draft's range from `start` to `end` becomes `length` characters long. */
  function replace(start: number, end: number, length: number): void {
    mentions.current = mentions.current
      .filter((mention) => mention.offset + mention.length <= start || mention.offset >= end)
      .map((m) => (m.offset >= end ? { ...m, offset: m.offset + length - (end - start) } : m));
    setCursor(start + length);
  }

  // Platforms report the selection before or after the text, so the edit is found by comparing the texts.
  function onChange(next: string): void {
    const shorter = Math.min(draft.length, next.length);
    let start = 0;
    while (start < shorter && draft[start] === next[start]) start++;
    let suffix = 0;
    while (start + suffix < shorter && draft.at(-1 - suffix) === next.at(-1 - suffix)) suffix++;
    replace(start, draft.length - suffix, next.length - suffix - start);
  }

  function pick(userId: string, name: string): void {
    const offset = cursor - query!.length - 1;
    const label = `@${name}`;
    replace(offset, cursor, label.length + 1);
    mentions.current.push({ type: 'mention', offset, length: label.length, value: userId });
    onPick(`${draft.slice(0, offset)}${label} ${draft.slice(cursor)}`);
  }

  function toRichText(): RichText {
    const trimmed = draft.length - draft.trimStart().length;
    const entities = mentions.current
      .filter(({ offset }) => draft[offset] === '@')
      .map((mention) => ({ ...mention, offset: mention.offset - trimmed }))
      .sort((a, b) => a.offset - b.offset);
    return { text: draft.trim(), ...(entities.length > 0 && { entities }) };
  }

  const suggestions = query !== undefined && <Suggestions groupId={groupId} query={query} onPick={pick} />;
  return { suggestions, onChange, toRichText };
}

interface SuggestionsProps {
  groupId: number;
  query: string;
  onPick(userId: string, name: string): void;
}

function Suggestions(props: SuggestionsProps): ReactNode {
  const client = useKith();
  const isOnline = useStatus() === 'online';
  const [members, setMembers] = useState<string[]>([]);
  useEffect(() => {
    if (isOnline) fetchMembers(client, props.groupId).then(setMembers, () => {}); // The name then stays plain text.
  }, [client, props.groupId, isOnline]);
  return (
    <ScrollView keyboardShouldPersistTaps="always" style={styles.list}>
      {members.map((userId) => (
        <Suggestion key={userId} userId={userId} {...props} />
      ))}
    </ScrollView>
  );
}

async function fetchMembers(client: KithClient, groupId: number): Promise<string[]> {
  const ids: string[] = [];
  let cursor: string | undefined;
  do {
    const page = await client.call('Groups.Members', { conversation_id: groupId, cursor });
    ids.push(...(page.members ?? []).map((member) => member.user_id!));
    cursor = page.cursor;
  } while (cursor && ids.length < maxMembers);
  return ids.slice(0, maxMembers).filter((id) => id !== client.userId);
}

function Suggestion({ userId, groupId, query, onPick }: SuggestionsProps & { userId: string }): ReactNode {
  const user = useUser(userId);
  const name = displayName({ ...user, contact_name: undefined }); // The user's own name for a contact is private.
  const words = `${name} ${displayName(user)} ${user.username ?? ''}`.toLowerCase().split(' ');
  if (!user.receivedAt || user.gone || !words.some((word) => word.startsWith(query.toLowerCase()))) return null;
  return (
    <Pressable role="button" onPress={() => onPick(userId, name)} style={styles.row}>
      <UserAvatar userId={userId} chatId={groupId} size={28} />
      <Label numberOfLines={1}>{displayName(user)}</Label>
    </Pressable>
  );
}

const styles = StyleSheet.create({
  list: { flexGrow: 0, maxHeight: 3.5 * touchSize },
  row: { flexDirection: 'row', alignItems: 'center', gap: 10, minHeight: touchSize, paddingHorizontal: 16 },
});
