// End-to-end encryption with the native engine, as a plugin for KithClient. See ENCRYPTION.md.

import { batch, type ReadonlySignal } from '@preact/signals-core';
import type { KithClient } from '../client.ts';
import type { CommonEncryption } from '../encryption/common.ts';
import { keySavedItem } from '../encryption/vault.ts';
import { KithError } from '../errors.ts';
import type { Plugin } from '../options.ts';
import { randomId } from '../token.ts';
import { attach, type Attached } from './attach.ts';
import { openFile, type Ask } from './attachments.ts';
import { createState } from './chats.ts';
import type { EngineCall } from './exchange.ts';
import { eraseLastStore, eraseStore, rememberTenant } from './last-tenant.ts';
import type { Runtime } from './runtime.ts';

/** BackupResult counts what a backup has uploaded. */
export interface BackupResult {
  messages: number;
  files: number;
  /** The parts of the backup that cannot be read. */
  damagedParts: number;
  /** Set if the user's storage quota or daily upload limit has left files out. */
  problem?: 'quota' | 'limit';
}

/** NativeEncryption is a plugin for one client at a time. Its methods reject with a KithError. */
export interface NativeEncryption extends CommonEncryption {
  /** True if the device knows that the user has not saved the recovery key. */
  readonly isRecoveryKeyUnsaved: ReadonlySignal<boolean>;
  /** backUp uploads what the backup lacks. The server keeps it for `days`, or without limit for 0. The default is the user's last choice, or 90. */
  backUp(options?: { days?: number }): Promise<BackupResult>;
  /** engine invokes a method of the service Engine, as in `engine('Unlock', { recovery_key })`. */
  engine: EngineCall;
}

export function createPlugin(runtime: Runtime): NativeEncryption {
  const state = createState();
  let current: { kith: KithClient; attached: Promise<Attached> } | undefined;

  function requireClient() {
    if (!current) throw new KithError('offline', 'the plugin has no open client');
    return current;
  }

  function detach() {
    current = undefined;
    batch(() => {
      state.status.value = 'starting';
      state.chats.value = new Map();
      state.isRecoveryKeyUnsaved.value = false;
    });
  }

  const plugin: Plugin = async (kith) => {
    if (current) throw new KithError('invalid', 'another client uses this plugin');
    const { tenant, userId } = kith;
    current = { kith, attached: attach(kith, runtime, state) };
    const { close } = await current.attached.catch((error: KithError) => {
      detach();
      throw error;
    });
    await rememberTenant(runtime, tenant, userId).catch(kith.core.onError);
    return { close: () => close().finally(detach), erase: () => eraseStore(runtime, tenant, userId) };
  };
  plugin.eraseUser = (userId) => eraseLastStore(runtime, userId);

  const ask: Ask = async (method, request) => (await requireClient().attached).ask(method, request);
  const methods = createMethods(ask, () => requireClient().kith);
  return Object.assign(plugin, state, methods);
}

/** unless returns a function that turns an error with a code or reason into undefined. */
const unless = (expected: string) => (error: KithError) => {
  if (error.reason !== expected && error.code !== expected) throw error;
  return undefined;
};

type Methods = Omit<NativeEncryption, 'status' | 'chats' | 'isRecoveryKeyUnsaved'>;

/** createMethods gives the engine's methods the names and shapes that they have in browsers. */
function createMethods(ask: Ask, client: () => KithClient): Methods {
  const engine: EngineCall = (method, request) => ask(`Engine.${method}`, request) as never;
  const run = async (...args: Parameters<EngineCall>) => void (await engine(...args));
  return {
    engine,
    openFile: (ref) => openFile(ask, ref),
    recoveryKey: async () => (await engine('RecoveryKey', {})).recovery_key,
    markRecoveryKeySaved: () => run('ConfirmRecoveryKey', {}),
    async isRecoveryKeySaved() {
      const { items = [] } = await client().call('Vault.List', {});
      return items.some(({ name }) => name === keySavedItem);
    },
    unlock: (recovery_key) => run('Unlock', { recovery_key }),
    resetIdentity: () => run('ResetIdentity', {}),
    requestLink: () => engine('RequestLink', {}),
    approveLink: (link, code) => run('ApproveLink', { link, code }),
    async safety(user_id) {
      const found = await engine('Safety', { user_id }).catch(unless('peer_has_no_device'));
      if (!found) return undefined;
      const trust = found.verified ? 'verified' : 'unverified';
      return { number: found.number, trust: found.changed ? 'changed' : trust };
    },
    setVerified: (user_id, number, verified) => run('SetVerified', { user_id, number, verified }),
    acceptIdentity: (user_id) => run('AcceptIdentity', { user_id }),
    acknowledgeMembers: (conversation_id, user_ids) => run('AcknowledgeMembers', { conversation_id, user_ids }),
    allowUnencrypted: (conversation_id) => run('AllowUnencrypted', { conversation_id }),
    startSecretChat: async (user_id) => (await engine('StartSecretChat', { user_id })).conversation_id,
    async closeSecretChat(conversation_id) {
      await client().call('Messages.ClearHistory', { request_id: randomId(), conversation_id, delete_chat: true });
    },
    async setTimer(conversation_id, seconds) {
      await client().call('Timers.SetAutoDelete', { request_id: randomId(), conversation_id, seconds });
    },
    uncover: (conversation_id, seq) => run('OpenMessage', { conversation_id, seq }),
    async search({ by, ...query }) {
      const { messages = [] } = await engine('Search', query);
      return messages.filter(({ message }) => !by || message.by === by);
    },
    evidence: (conversation_id, seq) => engine('Evidence', { conversation_id, seq }).catch(unless('not_found')),
    async backUp({ days } = {}) {
      const { messages = 0, files = 0, damaged_parts = 0, problem } = await engine('BackUp', { days });
      return { messages, files, damagedParts: damaged_parts, problem };
    },
    restoreBackup: async () => (await engine('Restore', {})).messages ?? 0,
  };
}
