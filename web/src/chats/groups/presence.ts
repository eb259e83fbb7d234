// Tracks online counts for small groups, and the reason that the user is no longer in a chat.

import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import { titleOf } from '../../store/titles.ts';
import { subscribePresence } from '../../store/presence.ts';
import { isSaved, isService, type Dialog } from '../../store/dialog.ts';
import { perConversation } from '../../store/per-conversation.ts';
import { dialog, me, person } from '../../store/state.ts';
import { onEvent } from '../../store/sync.ts';
import { t } from '../../i18n/index.ts';

/** Maximum group size for showing an online count. */
const few = 50;
const others = perConversation<readonly string[]>([]);

/** useOnlineCount keeps memberCountLabel up to date while a chat is open. */
export function useOnlineCount(d: Dialog) {
  useEffect(() => {
    const timer = setTimeout(() => void lookAround(d).catch(() => {}), 300); // The delay skips chats that the user only flips past.
    return () => clearTimeout(timer);
  }, [d.conversation_id, d.info?.members, connected.value]);
}

async function lookAround({ conversation_id = 0, info }: Dialog) {
  if (info?.type !== 'GROUP' || (info.members ?? 0) > few) return;
  const memberIds = others(conversation_id);
  if (memberIds.value.length + 1 !== info.members) {
    const { members = [] } = await call('Groups.Members', { conversation_id, limit: few });
    memberIds.value = members.map((m) => m.user_id!).filter((id) => id !== me.value);
  }
  subscribePresence(conversation_id, memberIds.value);
}

/** memberCountLabel returns a label such as "12 members, 3 online". */
export function memberCountLabel(d: Dialog): string {
  const members = d.info?.members ?? 0;
  if (isSaved(d) || isService(d)) return '';
  if (d.info?.type === 'CHANNEL') return t.subscribers(members);
  if (d.info?.page_of)
    return t.followers(d.info.role === 'OWNER' ? members - 1 : (person(d.info.page_of).followers ?? 0));
  const online = others(d.conversation_id!).value.filter((id) => person(id).presence?.online).length;
  return online ? t.membersThere(members, online + 1) : t.members(members); // Add 1 for the current user.
}

/** Departure records why the user is no longer in a chat. If `unsaid` is set, no explanation is shown. */
export interface Departure {
  name: string;
  why: 'removed' | 'dissolved' | 'left';
  unsaid: boolean;
}
export const departures = signal<ReadonlyMap<number, Departure>>(new Map());

function part(conversation: number, why: Departure['why']) {
  const d = dialog(conversation);
  if (d && !departures.value.has(conversation))
    departures.value = new Map(departures.value).set(conversation, {
      name: titleOf(d),
      why,
      unsaid: Boolean(d.peer || d.info?.page_of),
    });
}

onEvent((event) => {
  const { conversation = 0 } = event;
  if (event.type === 'MemberRemoved' && event.body.user_id === me.value) part(conversation, 'removed');
  if (event.type === 'GroupDissolved') part(conversation, 'dissolved');
  if (event.type === 'DialogLeft') part(event.body.conversation_id!, 'left');
  if (event.type === 'DialogJoined') {
    const rest = new Map(departures.value);
    if (rest.delete(event.body.conversation_id!)) departures.value = rest;
  }
});
