// Reads and writes the user's vault, including the history backup. See "The vault" in docs/encryption-protocol.md.

import { KithError } from '../errors.ts';
import type { Call } from '../methods.ts';
import { randomId } from '../token.ts';
import type { VaultEntry } from '../types.ts';
import type { EngineApi } from './engine/api.ts';

/** The vault items. The backup's settings have their own, so that backups stay on after a backup expires. */
export const backupItem = 'backup';
export const settingsItem = 'settings/backup';
/** The item with one device's history for a newly linked device, and how long it waits for that device, in seconds. */
export const transferItem = 'transfer';
const transferTtl = 86_400;
/** The item with which the device that was linked last asks for a transfer. */
export const transferRequestItem = 'transfer-request';
/** The item that records that the user has saved the recovery key. An identity reset deletes it with the key. */
export const keySavedItem = 'recovery-key-saved';

export interface BackupSettings {
  /** How long the server keeps a backup, or 0 for no limit. */
  days: number;
}

/** Transfer is the data of a transfer, and of a request for one. */
export interface Transfer {
  /** An ID that the new device chose. */
  to: string;
}

/** The data of the item `backup`. Its file is the result of `exportHistory`. */
interface Backup {
  id: string;
}

/** openVault returns the operations on the vault. `download` fetches an item's file. */
export function openVault(call: Call, engine: EngineApi, download: (ref: string) => Promise<Blob>) {
  /** sealItem returns an item's `data`. It includes the name, so that the server cannot swap two items. */
  async function sealItem(name: string, value: object): Promise<string> {
    const sealed = await engine.seal(new TextEncoder().encode(JSON.stringify({ ...value, item: name })));
    return btoa(String.fromCharCode(...sealed));
  }

  /** readItem fetches and decrypts an item. It throws unless one of the user's devices wrote it. */
  async function readItem<T>(name: string): Promise<VaultEntry & { value: T }> {
    const entry = await call('Vault.Get', { name });
    const opened = await engine.unseal(Uint8Array.from(atob(entry.data ?? ''), (c) => c.charCodeAt(0)));
    const value = JSON.parse(new TextDecoder().decode(opened));
    if (value.item !== name) throw new KithError('invalid', '', { reason: 'decryption_failed' });
    return { ...entry, value };
  }

  /** mergeBackup adds the backup's messages to this device, unless the backup has the ID `merged`. */
  async function mergeBackup(merged?: string): Promise<{ id: string; added: number }> {
    const { ref, value } = await readItem<Backup>(backupItem);
    const file = value.id === merged ? undefined : await download(ref!);
    return { id: value.id, added: file ? await engine.importHistory(new Uint8Array(await file.arrayBuffer())) : 0 };
  }

  /** prepareBackup returns a file to upload, and the Vault.Put request that replaces the backup at `version`. */
  async function prepareBackup({ days }: BackupSettings, version?: number, merged?: string) {
    // Another device's backup can have messages that this one lacks, and replacing it would lose them.
    if (version) await mergeBackup(merged);
    const id = randomId();
    const [history, data] = await Promise.all([engine.exportHistory(), sealItem(backupItem, { id } satisfies Backup)]);
    const file = new File([history.data as Uint8Array<ArrayBuffer>], 'backup.age');
    return { id, file, request: { name: backupItem, version, data, ttl_seconds: days * 86_400 } };
  }

  /** prepareTransfer is like prepareBackup, for a one-time transfer to a new device. */
  async function prepareTransfer(transfer: Transfer, version?: number) {
    const [history, data] = await Promise.all([engine.exportHistory(), sealItem(transferItem, transfer)]);
    const file = new File([history.data as Uint8Array<ArrayBuffer>], 'transfer.age');
    return { file, request: { name: transferItem, version, data, ttl_seconds: transferTtl } };
  }

  /** mergeTransfer adds the transfer's messages to this device, and returns how many were new. */
  async function mergeTransfer(): Promise<number> {
    const file = await download((await readItem(transferItem)).ref!);
    return engine.importHistory(new Uint8Array(await file.arrayBuffer()));
  }

  return { sealItem, readItem, mergeBackup, prepareBackup, mergeTransfer, prepareTransfer };
}
