// Copies what the native engine knows about the device and its chats into a client.

import { signal } from '@preact/signals-core';
import type { Core } from '../core.ts';
import type { ChatState, DeviceState, SendBlock } from '../encryption/engine/api.ts';
import { KithError } from '../errors.ts';
import { laneOf } from '../outbox-item.ts';
import type { SyncResponse } from '../types.ts';
import type { ChatStatus, ChatUpdate, DeviceStatus } from './exchange.ts';

export type State = ReturnType<typeof createState>;

export const createState = () => ({
  status: signal<DeviceState>('starting'),
  chats: signal<ReadonlyMap<number, ChatState>>(new Map()),
  isRecoveryKeyUnsaved: signal(false),
});

export function applyDeviceStatus({ outbox }: Core, state: State, status: DeviceStatus) {
  state.status.value = (status.state ?? 'STARTING').toLowerCase() as DeviceState;
  state.isRecoveryKeyUnsaved.value = Boolean(status.recovery_key_unsaved);
  outbox.resumeBlocked();
}

function blockOf({ blocked, blocked_by, can_allow_unencrypted = false }: ChatStatus): SendBlock | undefined {
  if (!blocked) return undefined;
  if (blocked === 'not_encrypted') return { reason: blocked, canAllow: can_allow_unencrypted };
  return { reason: blocked, ...(blocked_by && { users: blocked_by }) } as SendBlock;
}

export function applyChatUpdate(core: Core, state: State, update: ChatUpdate) {
  const { encrypted, outbox, store, sync } = core;
  const { status, last, draft, local, reload, removed } = update;
  const { conversation_id: id, peer, members, new_members: newMembers } = status;
  const chats = new Map(state.chats.value);
  const before = chats.get(id);
  if (removed) {
    chats.delete(id);
    state.chats.value = chats;
    if (id > 0 && before?.peer) encrypted.setDirects(false, [before.peer]); // The next sync must not pin it again.
    return remove(core, id);
  }
  const dialog = local?.left ? undefined : local?.dialog;
  const chat: ChatState = { id, peer, members, newMembers, block: blockOf(status), last, draft };
  chat[id < 0 ? 'dialog' : 'former'] = dialog;
  state.chats.value = chats.set(id, chat);
  encrypted.add(id);
  sync.showLocalDialog(id, chat);
  if (local && id > 0) store.dropConversation(id);
  if (reload) sync.reloadLog(id);
  if (JSON.stringify(before?.block) !== JSON.stringify(chat.block)) outbox.resumeBlocked();
}

/** remove forgets an encrypted chat. What the user wrote for it fails instead of being sent unencrypted. */
function remove({ encrypted, outbox, store, sync }: Core, id: number) {
  const error = new KithError('denied', 'the chat is no longer encrypted', { reason: 'encryption_refused' });
  for (const item of outbox.items.value) if (laneOf(item) === id && !item.error) outbox.markFailed(item, error);
  sync.showLocalDialog(id, undefined);
  encrypted.release(id);
  store.updateDialog(id, (dialog) => ({
    ...dialog,
    unconfirmed: undefined,
    info: { ...dialog.info, encrypted: undefined },
    state: { ...dialog.state, last: undefined },
  }));
  store.clearLog(id);
  sync.reloadLog(id);
}

/** markLeft marks the chats of a sync response that the engine keeps after the user has left them. */
export function markLeft({ chats }: State, { dialogs = [] }: SyncResponse) {
  for (const synced of dialogs) synced.left ||= Boolean(chats.peek().get(synced.dialog!.conversation_id!)?.former);
}
