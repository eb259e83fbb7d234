// End-to-end encryption as a plugin for KithClient. See ENCRYPTION.md.

import type { ReadonlySignal } from '@preact/signals-core';
import type { KithClient } from './client.ts';
import { fileEncryption } from './encryption/attachments.ts';
import { Backups, type BackupOptions, type BackupStatus, type Restored } from './encryption/backup.ts';
import { connectEngine } from './encryption/client.ts';
import type { CommonEncryption } from './encryption/common.ts';
import type { EngineApi, Trust, Unsaved } from './encryption/engine/api.ts';
import { confirmationCode } from './encryption/link.ts';
import type { LocalFiles, OpenFile } from './encryption/local-files.ts';
import { createRoute } from './encryption/routing.ts';
import {
  createState,
  deleteDatabase,
  engineProxy,
  eraseStores,
  isEncryptionSupported,
  persistStorage,
  type Invoke,
  type State,
} from './encryption/state.ts';
import { keySavedItem, openVault } from './encryption/vault.ts';
import { KithError } from './errors.ts';
import { noResponse } from './http.ts';
import type { Call } from './methods.ts';
import type { Plugin, PluginHandle } from './options.ts';
import { randomId } from './token.ts';

export type {
  ChatState,
  DeviceState,
  Evidence,
  LocalMessage,
  MemberNotice,
  Safety,
  SearchHit,
  SearchQuery,
  SendBlock,
  StorageUsage,
  Trust,
  Unsaved,
} from './encryption/engine/api.ts';
export type { BackupOptions, BackupProblem, BackupStatus, Restored } from './encryption/backup.ts';
export type { CommonEncryption, ReadableFile } from './encryption/common.ts';
export { createLinkKey, type LinkKey } from './encryption/link.ts';
export { isEncryptionSupported, type OpenFile };

/** EncryptionOptions configure the plugin. Most apps need none. */
export interface EncryptionOptions {
  /** Prefixes the names of the key databases. The default is "kith". Use one name per server, and never change it. */
  name?: string;
  /** Starts a worker that runs `@kith/sdk/encryption/worker`. Set it if your bundler does not handle workers. */
  worker?(): Worker;
  /**
   * Starts without keys, history and verified contacts if the user's keys are stored under another device or tenant
   * than the token names. By default, `KithClient.open` then fails with `device_changed`. Ask the user first.
   */
  allowNewDevice?: boolean;
}

/** Encryption is a plugin for one client at a time. Its methods reject with a KithError. */
export interface Encryption
  extends CommonEncryption,
    Pick<EngineApi, 'storageUsage' | 'freeStorage' | 'retryDownloads'> {
  /** The status of other users' identities, by user ID. */
  readonly trust: ReadonlySignal<ReadonlyMap<string, Trust>>;
  /** True while files or messages do not fit into the browser's storage. They wait on the server. */
  readonly isStorageFull: ReadonlySignal<boolean>;
  /** False if the browser may evict the history. It is undefined until the device has an encrypted chat. */
  readonly isStoragePersistent: ReadonlySignal<boolean | undefined>;
  /** persistStorage asks the browser again not to evict the history, and returns whether it agrees. */
  persistStorage(): Promise<boolean>;
  /** openFile opens an attachment for reading by range. It fails like KithClient.download. */
  openFile(ref: string): Promise<OpenFile>;
  /**
   * requestLink runs on a locked device. Show `link` as a QR code, and the 6 digits of `code` beside it. If the device
   * has shown them while signing in, pass the `key` from `createLinkKey`.
   */
  requestLink(key?: string): Promise<{ link: string; code: string }>;
  /** backUp uploads the messages and files that the backup lacks. It fails with the server's error if a message does not fit. */
  backUp(options?: BackupOptions): Promise<BackupStatus>;
  /** backupStatus returns undefined if there is no backup. */
  backupStatus(): Promise<BackupStatus | undefined>;
  /** sendHistory uploads the history and its files for the device that showed `link`. Call it once that device is linked. */
  sendHistory(link: string): Promise<BackupStatus>;
  /** receiveHistory adds the backup and what `sendHistory` has uploaded. It returns undefined until the upload has finished. */
  receiveHistory(link: string): Promise<Restored | undefined>;
  /** unsaved counts what a sign-out would erase that is not in the backup. */
  unsaved(): Promise<Unsaved>;
  /** deleteBackup deletes the backup from the server. */
  deleteBackup(): Promise<void>;
}

const startWorker = () => new Worker(new URL('./encryption/worker.ts', import.meta.url), { type: 'module' });

/** createEncryption returns the plugin. It throws `encryption_unavailable` unless `isEncryptionSupported()`. */
export function createEncryption(options: EncryptionOptions = {}): Encryption {
  if (!isEncryptionSupported())
    throw new KithError('invalid', 'encryption needs a browser, on HTTPS or localhost', {
      reason: 'encryption_unavailable',
    });
  const state = createState();
  let attached: { kith: KithClient; invoke: Invoke; files(): Promise<LocalFiles> } | undefined;
  function current() {
    if (!attached) throw new KithError('offline', 'the plugin has no open client');
    return attached;
  }
  const plugin: Plugin = async (kith) => {
    if (!options.allowNewDevice) await requireSameDevice(kith, options);
    if (attached) throw new KithError('invalid', 'another client uses this plugin');
    const { invoke, files, ...handle } = attach(kith, state, options, () => (attached = undefined));
    attached = { kith, invoke, files };
    return handle;
  };
  plugin.eraseUser = async (userId) => {
    await Promise.all((await listStores(userId, options)).map(deleteDatabase));
  };
  const engine = engineProxy(async (method, args) => current().invoke(method, args));
  const signals = { status: state.deviceState, chats: state.chatStates, trust: state.trust };
  return Object.assign(
    plugin,
    signals,
    {
      isStorageFull: state.isStorageFull,
      isStoragePersistent: state.isStoragePersistent,
      persistStorage: () => persistStorage(state),
      openFile: async (ref: string) => (await current().files()).open(ref),
    },
    engineMethods(engine),
    vaultMethods(engine, () => current().kith),
  );
}

/** storeNames returns the name of a device's key database, and the prefix of all of its user's. */
function storeNames({ tenant, userId, deviceId }: KithClient, options: EncryptionOptions) {
  const prefix = [options.name ?? 'kith', tenant, userId, 'encryption', ''].map(encodeURIComponent).join('/');
  return { prefix, name: prefix + encodeURIComponent(deviceId) };
}

/** listStores returns the names of a user's databases, for any tenant and device. */
async function listStores(userId: string, options: EncryptionOptions): Promise<string[]> {
  const wanted = [options.name ?? 'kith', userId, 'encryption'].map(encodeURIComponent).join('/');
  const databases = (await indexedDB.databases?.().catch(() => [])) ?? [];
  return databases.flatMap(({ name = '' }) => {
    const [app, , user, kind] = name.split('/');
    return [app, user, kind].join('/') === wanted ? [name] : [];
  });
}

/** requireSameDevice keeps a token from replacing the user's key database with an empty one, which trusts any key. */
async function requireSameDevice(kith: KithClient, options: EncryptionOptions) {
  const { name } = storeNames(kith, options);
  const stored = await listStores(kith.userId, options);
  if (stored.length && !stored.includes(name))
    throw new KithError('unauthorized', 'the encryption keys are stored under another device or tenant', {
      reason: 'device_changed',
    });
}

function attach(
  kith: KithClient,
  state: State,
  options: EncryptionOptions,
  onClose: () => void,
): PluginHandle & { invoke: Invoke; files(): Promise<LocalFiles> } {
  const { core } = kith;
  const { prefix, name } = storeNames(kith, options);
  const closed = new AbortController();
  core.hooks.onEncryptedEvent = core.hooks.onMissedEvents = undefined; // Only the tab with the worker sets them.
  let resolveLoading: () => void;
  core.hooks.encryptionLoading = new Promise((resolve) => (resolveLoading = resolve));
  function onLoaded() {
    core.hooks.encryptionLoading = undefined;
    resolveLoading();
  }
  const fileServer = { url: kith.url, auth: kith, fetch: kith.options.fetch };
  const invoke = connectEngine(core, state, {
    name,
    fileServer,
    onLoaded,
    worker: options.worker ?? startWorker,
    httpCall: (method, request) => kith.callServer(method, request),
    signal: closed.signal,
    toError: ({ code, reason, message }) =>
      new KithError(code, message || (reason || code).replaceAll('_', ' '), { reason }),
    onCrash(cause) {
      onLoaded(); // Unencrypted chats must keep working. The stored pins still protect the others.
      core.onError(
        new KithError('internal', `the encryption worker failed: ${cause}`, { reason: 'encryption_crashed' }),
      );
    },
  });
  core.hooks.routeEncrypted = createRoute(core, invoke);
  const engine = engineProxy(invoke);
  let local: LocalFiles | undefined;
  async function files() {
    const { localFiles } = await import('./encryption/local-files.ts').catch((cause) =>
      Promise.reject(noResponse(cause)),
    );
    local ??= localFiles(name, engine, fileServer);
    return local;
  }
  core.hooks.fileEncryption = fileEncryption(kith, engine, files);
  function close() {
    if (closed.signal.aborted) return;
    closed.abort();
    onLoaded();
    onClose();
    state.deviceState.value = 'starting';
    state.chatStates.value = new Map();
    state.trust.value = new Map();
    state.isStorageFull.value = false;
  }
  kith.status.subscribe((status) => status === 'signed_out' && close());
  return { invoke, files, close, erase: () => eraseStores(prefix, name) };
}

const engineMethods = (engine: EngineApi) => ({
  recoveryKey: engine.recoveryKey,
  unlock: engine.unlock,
  resetIdentity: engine.resetIdentity,
  safety: engine.safety,
  setVerified: engine.setVerified,
  acceptIdentity: engine.acceptIdentity,
  acknowledgeMembers: engine.acknowledgeMembers,
  allowUnencrypted: engine.allowUnencrypted,
  startSecretChat: engine.startSecretChat,
  closeSecretChat: engine.closeSecretChat,
  setTimer: engine.setTimer,
  uncover: engine.open,
  search: engine.search,
  evidence: engine.evidence,
  storageUsage: engine.storageUsage,
  freeStorage: engine.freeStorage,
  retryDownloads: engine.retryDownloads,
  async requestLink(key?: string) {
    const link = await engine.requestLink(key);
    return { link, code: await confirmationCode(link) };
  },
  async approveLink(link: string, code: string) {
    if (code !== (await confirmationCode(link)))
      throw new KithError('invalid', 'the code does not match the link', { reason: 'invalid_link' });
    await engine.approveLink(link);
  },
});

function vaultMethods(engine: EngineApi, client: () => KithClient) {
  const call: Call = async (method, request) => client().call(method, request);
  const vault = openVault(call, engine);
  function backups() {
    const kith = client();
    return new Backups({ core: kith.core, call, engine, url: kith.url, auth: kith, fetch: kith.options.fetch });
  }
  const versionOf = async (name: string) =>
    (await call('Vault.List', {})).items?.find((item) => item.name === name)?.version;
  return {
    isRecoveryKeySaved: async () => Boolean(await versionOf(keySavedItem)),
    async markRecoveryKeySaved() {
      const data = await vault.sealItem(keySavedItem, {});
      if (!(await versionOf(keySavedItem)))
        await call('Vault.Put', { request_id: randomId(), name: keySavedItem, data });
    },
    backUp: async (options?: BackupOptions) => backups().backUp(options),
    backupStatus: async () => backups().status(),
    restoreBackup: async () => (await backups().restore()).messages,
    deleteBackup: async () => backups().delete(),
    sendHistory: async (link: string) => backups().send(link),
    receiveHistory: async (link: string) => backups().receive(link),
    unsaved: async () => backups().unsaved(),
  };
}
