// Moves the history and its files through the vault: into the backup, and to a newly linked device. See "History
// backups" in docs/encryption-protocol.md.

import type { Core } from '../core.ts';
import { fileUrl, requestFile } from '../download.ts';
import { KithError } from '../errors.ts';
import { noResponse } from '../http.ts';
import { withLock } from '../lock.ts';
import type { Call } from '../methods.ts';
import { waitToRetry } from '../retry.ts';
import { randomId, type Auth } from '../token.ts';
import { transfer } from '../tus.ts';
import type { BackupState, EngineApi, Unsaved } from './engine/api.ts';
import type { Step } from './engine/backup-plan.ts';
import { backupItem, openVault, transferItem } from './vault.ts';

/** How long a transfer waits for its device, in seconds. A large one takes days because of the daily upload limit. */
export const transferTtl = 7 * 86_400;
/** The share of the user's quota that a backup's files may fill. The rest is for messages, and for sending files. */
const maxQuotaShare = 0.9;
/** The bytes that a part's header and encryption may add. */
const partOverhead = 64 << 10;
/** How often a request is tried. A backup that fails continues where it stopped. */
const maxAttempts = 4;
/** How often a backup starts again because its plan is out of date. */
const maxConflicts = 3;
const stalePlan = 'vault_version_conflict';

/** BackupProblem is why a backup or transfer is incomplete: the user's storage `quota`, or a daily upload `limit`. */
export type BackupProblem = 'quota' | 'limit';

/** BackupStatus describes a backup or a transfer. */
export interface BackupStatus {
  /** When all messages were last saved, in Unix ms. */
  savedAt?: number;
  /** Set if the last run left something out. The next run continues. */
  problem?: BackupProblem;
  /** The number of parts that cannot be read. A device that has their content replaces them in its next backup. */
  damagedParts: number;
}

/** Restored counts what a backup or a transfer has added to this device. */
export interface Restored {
  messages: number;
  files: number;
  damagedParts: number;
  /** The device had no room for some files. */
  isFull: boolean;
  /** Set if the sender of a transfer has left something out. */
  problem?: BackupProblem;
}

/** BackupOptions configure one run of a backup. */
export interface BackupOptions {
  /** How long the server keeps the backup: 0 for no limit. By default, as long as before, or 90 days. */
  days?: number;
  /** Leaves the files beyond this size for the next run, so that the daily upload limit is not used up. */
  maxFileBytes?: number;
  /** Receives the share that is uploaded, from 0 to 1. */
  onProgress?(share: number): void;
}

/** A part has messages or files, or is damaged. */
type Kind = 'm' | 'f' | 'x';

/** Summary is the `data` of an item with parts. An item that has one file instead has no `kinds`. */
interface Summary extends Omit<BackupStatus, 'damagedParts'> {
  /** One Kind for each part. */
  kinds?: string;
  /** A transfer's device, and whether its last part has been uploaded. */
  to?: string;
  done?: boolean;
}

/** Archive is a backup or a transfer. It has no version if it does not exist yet. */
interface Archive {
  name: string;
  version?: number;
  ttl: number;
  summary: Summary;
  parts: Map<string, Kind>;
  /** The item's `ref`, which the next write turns into a part. */
  ref?: string;
}

/** BackupHost is what a backup needs of a client. */
export interface BackupHost {
  core: Core;
  call: Call;
  engine: EngineApi;
  url: string;
  auth: Auth;
  fetch?: typeof fetch;
}

const refsOf = ({ parts }: Archive, kind: Kind) => [...parts].flatMap(([ref, k]) => (k === kind ? ref : []));

const stateOf = (archive: Archive): BackupState => ({
  name: archive.name,
  parts: [...archive.parts.keys()],
  damaged: refsOf(archive, 'x'),
});

const statusOf = (archive: Archive): BackupStatus => ({
  savedAt: archive.summary.savedAt,
  problem: archive.summary.problem,
  damagedParts: refsOf(archive, 'x').length,
});

const sizeOf = (step: Step) => step.items.reduce((sum, item) => sum + item.bytes, 0);

const isLost = ({ code, reason }: KithError) =>
  ['not_found', 'expired', 'damaged'].includes(code) || reason === 'decryption_failed';

function problemOf({ code, reason = '' }: KithError): BackupProblem | undefined {
  if (code === 'exhausted' || /daily_|too_many_uploads/.test(reason)) return 'limit';
  return code === 'too_large' || reason === 'vault_full' || reason === 'uploads_disabled' ? 'quota' : undefined;
}

export class Backups {
  readonly #host: BackupHost;
  readonly #vault: ReturnType<typeof openVault>;

  constructor(host: BackupHost) {
    this.#host = host;
    this.#vault = openVault(host.call, host.engine);
  }

  /** status returns undefined if there is no backup. */
  async status(): Promise<BackupStatus | undefined> {
    const backup = await this.#open(backupItem);
    return backup.version ? statusOf(backup) : undefined;
  }

  /** unsaved counts what only this device is known to have. It counts everything if the backup cannot be checked. */
  async unsaved(): Promise<Unsaved> {
    const { core, engine } = this.#host;
    const check = async () => stateOf(await this.#findLostParts(await this.#open(backupItem)));
    return engine.countUnsaved(core.connection.connected.peek() ? await check().catch(() => undefined) : undefined);
  }

  /**
   * backUp uploads what the backup lacks, removes what was deleted, and replaces the parts that the server has lost.
   * If only files do not fit, it succeeds with a `problem`.
   */
  backUp({ days, ...options }: BackupOptions = {}): Promise<BackupStatus> {
    return this.#exclusively(backupItem, async () => {
      const backup = await this.#open(backupItem);
      if (days !== undefined || !backup.version) backup.ttl = (days ?? 90) * 86_400;
      await this.#findLostParts(backup);
      await this.#read(backup, false); // Another device's parts need not be uploaded again.
      await this.#write(backup, options);
      return statusOf(backup);
    });
  }

  /** restore adds what this device lacks. It fails with `not_found` if there is no backup. */
  restore(): Promise<Restored> {
    return this.#exclusively(backupItem, async () => {
      const backup = await this.#open(backupItem);
      if (!backup.version) throw new KithError('not_found', 'there is no backup', { reason: 'vault_item_not_found' });
      const before = refsOf(backup, 'x').join();
      const restored = await this.#read(backup, true);
      // Tells the user's other devices what to replace. If it fails, the next restore finds the same damage.
      if (refsOf(backup, 'x').join() !== before) await this.#put(backup).catch(() => {});
      return restored;
    });
  }

  /** delete deletes the backup, once a run on this device has ended. */
  delete(): Promise<void> {
    return this.#exclusively(backupItem, () => this.#delete(backupItem));
  }

  /** send uploads the history for the device with the ID `to`, except for the files that are in the backup. */
  send(to: string, onProgress?: (share: number) => void): Promise<BackupStatus> {
    return this.#exclusively(transferItem, async () => {
      const [archive, backup] = await Promise.all([this.#open(transferItem), this.#open(backupItem)]);
      await this.#findLostParts(backup);
      await this.#write(Object.assign(archive, { ttl: transferTtl, summary: { to } }), { onProgress }, backup);
      return statusOf(archive);
    });
  }

  /**
   * receive adds a transfer and the backup to the device with the ID `to`. It returns undefined until the transfer is
   * uploaded. It deletes the transfer, unless the device is full or the sender has met the daily upload limit.
   */
  receive(to: string): Promise<Restored | undefined> {
    return this.#exclusively(transferItem, async () => {
      const archive = await this.#open(transferItem);
      if (archive.summary.to !== to || !(archive.summary.done || archive.ref)) return undefined;
      const restored = await this.#read(archive, true);
      const backup = await this.#open(backupItem);
      if (backup.version) {
        const rest = await this.restore();
        restored.messages += rest.messages;
        restored.files += rest.files;
        restored.damagedParts += rest.damagedParts;
        restored.isFull ||= rest.isFull;
      }
      if (!restored.isFull && archive.summary.problem !== 'limit') await this.#delete(transferItem);
      return { ...restored, problem: archive.summary.problem };
    });
  }

  /** exclusively lets one tab at a time work on an item, and starts again if the item or the history has changed. */
  async #exclusively<T>(name: string, work: () => Promise<T>): Promise<T> {
    for (let conflicts = 0; ; conflicts++) {
      try {
        return await withLock(`kith-${name}`, work);
      } catch (error) {
        if ((error as KithError).reason !== stalePlan || conflicts === maxConflicts) throw error;
      }
    }
  }

  async #retry<T>(task: () => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await task();
      } catch (error) {
        if (!(error as KithError).retryable || attempt === maxAttempts) throw error;
        await waitToRetry(this.#host.core, attempt, new AbortController().signal);
      }
    }
  }

  async #open(name: string): Promise<Archive> {
    const entry = await this.#vault.readItem<Summary>(name).catch((error: KithError) => {
      if (error.code !== 'not_found') throw error;
    });
    if (!entry) return { name, ttl: 0, summary: {}, parts: new Map() };
    const { version, ref, parts = [], expires_at, updated_at = 0, value } = entry;
    const kinds = new Map(parts.map((part, i) => [part, (value.kinds?.[i] ?? 'm') as Kind]));
    if (ref) kinds.set(ref, 'm');
    const ttl = expires_at ? Math.round((expires_at - updated_at) / 1000) : 0;
    return { name, version, ttl, ref, parts: kinds, summary: ref ? { ...value, savedAt: updated_at } : value };
  }

  /** put stores an archive's summary, and adds and removes parts. */
  async #put(archive: Archive, added = new Map<string, Kind>(), remove_parts: string[] = []) {
    const { name, version, ttl, summary, ref } = archive;
    const parts = new Map([...archive.parts, ...added]);
    for (const part of remove_parts) parts.delete(part);
    if (ref && parts.get(ref) === 'x') parts.delete(ref); // The server may refuse to add it.
    const data = await this.#vault.sealItem(name, { ...summary, kinds: [...parts.values()].join('') });
    const add_parts = [...parts.keys()].filter((part) => part === ref || added.has(part));
    const request = { request_id: randomId(), name, version, data, ttl_seconds: ttl, add_parts, remove_parts };
    const reply = await this.#retry(() => this.#host.call('Vault.Put', request));
    Object.assign(archive, { version: reply.version, parts, ref: undefined });
  }

  async #delete(name: string) {
    await this.#host.call('Vault.Delete', { request_id: randomId(), name });
    await this.#host.engine.partsToRead({ name, parts: [] }, false); // Forgets the parts.
  }

  #download(ref: string, range?: [start: number, end: number]): Promise<Uint8Array> {
    const { url, auth, fetch } = this.#host;
    return this.#retry(async () => {
      const response = await requestFile(fileUrl(url, { ref }), auth, { range, fetch });
      const body = await response.arrayBuffer().catch((cause) => Promise.reject(noResponse(cause)));
      return new Uint8Array(body);
    });
  }

  /** findLostParts marks the parts whose files are gone. A server that was restored can still list them. */
  async #findLostParts(archive: Archive): Promise<Archive> {
    // The server answers HEAD without opening the file.
    for (const [ref, kind] of archive.parts)
      if (kind !== 'x') await this.#unlessLost(archive, ref, () => this.#download(ref, [0, 1]));
    return archive;
  }

  /** unlessLost runs a task that reads a part. If the part is missing or damaged, it marks it and returns undefined. */
  async #unlessLost<T>(archive: Archive, ref: string, task: () => Promise<T>): Promise<T | undefined> {
    try {
      return await task();
    } catch (error) {
      if (!isLost(error as KithError)) throw error;
      archive.parts.set(ref, 'x');
      return undefined;
    }
  }

  /** read imports the parts that this device has not seen. A restore also reads those with items that it lacks. */
  async #read(archive: Archive, isRestore: boolean): Promise<Restored> {
    const { engine } = this.#host;
    const wanted = new Set(await engine.partsToRead(stateOf(archive), isRestore));
    // Messages come first, because they have the keys of the files.
    const ordered = [...refsOf(archive, 'm'), ...(isRestore ? refsOf(archive, 'x') : []), ...refsOf(archive, 'f')];
    const total = { messages: 0, files: 0, isFull: false };
    for (const ref of ordered.filter((ref) => wanted.has(ref))) {
      const read = async () => engine.importPart(archive.name, ref, await this.#download(ref));
      const imported = await this.#unlessLost(archive, ref, read);
      if (!imported) continue;
      archive.parts.set(ref, imported.hasFiles ? 'f' : 'm');
      total.messages += imported.messages;
      total.files += imported.files;
      total.isFull ||= Boolean(imported.isFull);
      if (total.isFull && isRestore) break;
    }
    return { ...total, damagedParts: refsOf(archive, 'x').length };
  }

  /** write brings an archive up to date. It omits the files that `base` has. */
  async #write(archive: Archive, { maxFileBytes = Infinity, onProgress }: BackupOptions, base?: Archive) {
    const { call, engine } = this.#host;
    const { used_bytes = 0, quota_bytes = 0, max_file_bytes = 0 } = await call('Files.List', { limit: 1 });
    const maxPartBytes = Math.max(max_file_bytes - partOverhead, partOverhead);
    const steps = await engine.planBackup(stateOf(archive), maxPartBytes, base && stateOf(base));
    const room = (quota_bytes || Infinity) * (base ? 1 : maxQuotaShare) - used_bytes; // A transfer is deleted soon.
    const total = steps.reduce((sum, step) => sum + sizeOf(step), 0);
    const { summary } = archive;
    let sent = 0;
    let failure: unknown;
    let problem: BackupProblem | undefined;
    for (const step of steps) {
      if (step.optional && sent + sizeOf(step) > room) problem ??= 'quota';
      if (step.optional && sent > maxFileBytes) problem ??= 'limit';
      if (problem) break;
      try {
        await this.#runStep(archive, step);
      } catch (error) {
        problem = problemOf(error as KithError);
        if (!problem) throw error;
        if (!step.optional) failure = error;
        break;
      }
      sent += sizeOf(step);
      onProgress?.(total ? sent / total : 1);
    }
    archive.summary = { to: summary.to, done: true, problem, savedAt: failure ? summary.savedAt : Date.now() };
    await this.#put(archive);
    if (failure) throw failure;
  }

  async #runStep(archive: Archive, step: Step) {
    const { call, engine, url, auth } = this.#host;
    const sources: Uint8Array[] = [];
    for (const ref of step.sources) {
      const source = await this.#unlessLost(archive, ref, async () => {
        const data = await this.#download(ref);
        await engine.unseal(data);
        return data;
      });
      if (source) sources.push(source);
      else await this.#put(archive); // The next plan must know of the damage.
    }
    const { data, items, isComplete } = await engine.buildPart(step.items, sources);
    if (!isComplete) throw new KithError('conflict', 'the history changed during the backup', { reason: stalePlan });
    if (!data) return this.#put(archive, undefined, step.remove);
    const begin = { request_id: randomId(), name: `${archive.name}.age`, bytes: data.length, original: true };
    const { ref = '' } = await this.#retry(() => call('Files.Begin', begin));
    await this.#retry(() => transfer(`${url}/v1/uploads/${ref}`, auth, new Blob([data as Uint8Array<ArrayBuffer>])));
    await engine.recordPart(archive.name, ref, items);
    await this.#put(archive, new Map([[ref, items[0]!.piece ? 'f' : 'm']]), step.remove);
  }
}
