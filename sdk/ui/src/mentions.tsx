// Suggests a group's members after “@”, and turns the chosen names into mentions.

import { displayName, type KithClient } from '@kith/sdk';
import { useChat, useKith, useStatus, useUser } from '@kith/sdk/react';
import { useEffect, useState, type ReactNode } from 'react';
import { Pressable, ScrollView, StyleSheet } from 'react-native';
import { UserAvatar } from './avatar.js';
import { Label, touchSize } from './controls.js';
import { applyEdit, findEdit, type Mention } from './mention-ranges.js';

/** The search runs on the device, so it covers only this many members of a larger group. */
const maxMembers = 200;

/** A FieldValue is the text in the composer's field, and its mentions. */
export interface FieldValue {
  text: string;
  mentions: readonly Mention[];
}

interface Mentions {
  /** The matching members, while the user types a name. */
  suggestions: ReactNode;
  /** Returns the field's value after the user has changed its text. */
  afterChange(next: string): FieldValue;
}

/** useMentions tracks the mentions in a field. `onPick` receives its value with the chosen name. */
export function useMentions(
  chatId: number,
  { text, mentions }: FieldValue,
  onPick: (next: FieldValue) => void,
): Mentions {
  const groupId = useKith().state.threads.rootOf(chatId)?.chat ?? chatId;
  const isGroup = useChat(groupId)?.dialog.info?.type === 'GROUP';
  const [cursor, setCursor] = useState(0);
  const query = isGroup ? /(?:^|\s)@([^\s@]*)$/.exec(text.slice(0, cursor))?.[1] : undefined;

  function afterChange(next: string): FieldValue {
    const edit = findEdit(text, next, mentions);
    setCursor(edit.start + edit.length);
    return { text: next, mentions: applyEdit(mentions, edit) };
  }

  function pick(userId: string, name: string): void {
    const offset = cursor - query!.length - 1;
    const label = `@${name}`;
    const others = applyEdit(mentions, { start: offset, end: cursor, length: label.length + 1 });
    setCursor(offset + label.length + 1);
    onPick({
      text: `${text.slice(0, offset)}${label} ${text.slice(cursor)}`,
      mentions: [...others, { type: 'mention', offset, length: label.length, value: userId }],
    });
  }

  const suggestions = query !== undefined && <Suggestions groupId={groupId} query={query} onPick={pick} />;
  return { suggestions, afterChange };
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
