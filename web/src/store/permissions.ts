// The user's permissions in a conversation.

import { rank, type Dialog } from './dialog.ts';
import { isEncrypted } from './encrypted.ts';

type Permission = 'send' | 'invite' | 'change_info' | 'pin';

/** may reports whether the user has a permission in a conversation. */
export function may(d: Dialog, act: Permission): boolean {
  if (d.visitor || (act === 'pin' && isEncrypted(d.conversation_id))) return false;
  if (d.peer) return d.side !== 'CLOSED';
  if (d.info?.custom_rights)
    return Boolean(d.info.custom_rights.rights?.includes(act.toUpperCase() as Uppercase<Permission>));
  const min = d.info?.permissions?.[act] ?? (act === 'pin' || act === 'change_info' ? 'ADMIN' : 'MEMBER');
  return rank[d.info?.role ?? 'MEMBER'] >= rank[min];
}

export const isAdmin = (d: Dialog) => rank[d.info?.role ?? 'MEMBER'] >= rank.ADMIN;
