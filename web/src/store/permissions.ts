// The user's permissions in a conversation.

import type { KithError, OutboxItem } from '@kith/sdk';
import { hasPermission, type Permission } from '@kith/sdk/dialog';
import type { Content, RightKind } from '@kith/sdk/types';
import { rank, type Dialog } from './dialog.ts';
import { isEncrypted } from './encrypted.ts';
import type { UserPermission } from './features.ts';
import { itemsOf } from './message-content.ts';
import { isReadOnlySecret, usersMay } from './message-limits.ts';

/** The rights that are of no use to a member if the policy leaves their actions to the app's backend. */
const needs: Partial<Record<string, UserPermission>> = {
  INVITE: 'change_members',
  APPROVE: 'change_members',
  BAN: 'change_members',
  MANAGE_ROLES: 'change_members',
  CHANGE_INFO: 'change_profiles',
};

const isUsable = (right: string) => !needs[right] || usersMay(needs[right]);

/** hasRight reports whether a member's rights include one, and the policy lets users exercise it. */
export const hasRight = (rights: readonly string[] | undefined, right: RightKind): boolean =>
  Boolean(rights?.includes(right)) && isUsable(right);

/** may reports whether the user has a permission in a conversation. */
export function may(d: Dialog, act: Permission): boolean {
  if (d.visitor || isReadOnlySecret(d.conversation_id) || (act === 'pin' && isEncrypted(d.conversation_id)))
    return false;
  return hasPermission(d, act) && isUsable(act.toUpperCase());
}

export const isAdmin = (d: Dialog) => rank[d.info?.role ?? 'MEMBER'] >= rank.ADMIN;

/** maySend reports whether the user may send a message with this content. The server also checks it for links. */
export function maySend(d: Dialog, content: Content = {}): boolean {
  const items = itemsOf(content);
  const needed: [Permission, unknown][] = [
    ['send', true],
    ['send_images', content.image ?? content.sticker?.media ?? items.some((item) => item.image)],
    ['send_videos', items.some((item) => item.video)],
    ['send_voice', content.voice],
    ['send_files', content.file],
  ];
  return needed.every(([act, isNeeded]) => !isNeeded || may(d, act));
}

/** isFileLost reports whether an upload has failed because its file is gone. The user must select it again. */
export const isFileLost = ({ code, reason }: Pick<KithError, 'code' | 'reason'>) =>
  code === 'storage' || (code === 'not_found' && !reason);

/** canResend reports whether a failed message could succeed on another attempt. `d` is its chat, if known. */
export function canResend({ error, parts, request }: OutboxItem<'Messages.Send'>, d?: Dialog): boolean {
  if (!error || (parts && (error.code === 'invalid' || isFileLost(error)))) return false;
  const missingRight = error.params?.right?.toLowerCase() as Permission | undefined; // Only the server finds every link.
  if (missingRight && !(d && may(d, missingRight))) return false;
  return d ? maySend(d, request.content) : error.code !== 'not_found';
}
