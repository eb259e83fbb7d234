import { batch, computed, signal, untracked, type ReadonlySignal } from '@preact/signals-core';
import { createCache, type Cache } from './cache.ts';
import { countUnread, listChats, type Chat } from './chat.ts';
import {
  codeExpired,
  codeSignedOut,
  createCore,
  revokedReasons,
  type Core,
  type Person,
  type SyncEvent,
} from './core.ts';
import { createDeliveryReports } from './delivery.ts';
import { encryptionRequired, guardEncryptedChats } from './encrypted-chats.ts';
import { withEpoch } from './epoch.ts';
import { fromProblem, KithError, type Problem } from './errors.ts';
import { Files, type AddFile, type DownloadOptions, type SendFileOptions } from './files.ts';
import type { UploadOptions, UploadProgress } from './files.ts';
import { post, withToken } from './http.ts';
import { createLifecycle } from './lifecycle.ts';
import { createLiveState, type LiveState } from './live-state.ts';
import { find, fromPage } from './log.ts';
import type { Method, Reply, Request } from './methods.ts';
import { observable, observableList } from './observable.ts';
import type { ClientOptions, PluginHandle, StartOptions } from './options.ts';
import type { EnqueueOptions } from './outbox-item.ts';
import { createOutbox, loadOutbox, trackSentMessages, type Outbox } from './outbox.ts';
import { platform } from './platform.ts';
import { watchUser, type WatchedUser } from './presence.ts';
import { createPush } from './push.ts';
import { createQueuedBlobs, type QueuedBlobs } from './queued-blobs.ts';
import { deleteOrphans } from './queued-files.ts';
import { shared } from './shared.ts';
import { memoryStorage, type Storage } from './storage.ts';
import { httpMethods } from './tables.gen.ts';
import { createTabs, type SignOut } from './tabs.ts';
import { withText } from './text.ts';
import { followingValues, openThreadList, type Following, type ThreadList } from './thread-list.ts';
import { createThreads, type Threads } from './threads.ts';
import { createTimelines, type Timeline } from './timeline.ts';
import { retryDelay, withTimeout } from './timers.ts';
import { isSameSession, parseToken, type Auth } from './token.ts';
import type { TransferOptions } from './tus.ts';
import type { Content, FilePlace, PushAddress } from './types.ts';
import { UserStorage, type Owner } from './user-storage.ts';

/** How long `open` waits for a token, in ms. */
const networkTimeout = 3000;

/** How long `signOut` waits for the server, in ms. */
const signOutTimeout = 5000;

/** How long `getToken` may take before it is called again, in ms. */
const tokenTimeout = 30_000;

/** The minimum time between typing notifications in a chat, in ms. */
const typingInterval = 3000;

/** The disconnect code for a user who must first meet a requirement, such as accepting the terms. */
const codeRestricted = 4503;

/** The storage keys that record which chats must be encrypted start with this. */
const pinPrefix = 'encrypted:';

/** CallOptions configure KithClient.call. */
export interface CallOptions {
  /** Uses the socket as it is: the call neither connects in the background, nor uses HTTP after the session has ended. */
  passive?: boolean;
}

/** HttpCallOptions configure KithClient.callHttp. */
export interface HttpCallOptions {
  /** In ms. The default is 15 seconds. */
  timeout?: number;
  /** Aborts the call, which then fails with `offline`. */
  signal?: AbortSignal;
  /** Supplies the token in place of the client, as during a new sign-in. */
  auth?: Auth;
}

/** Status is `connecting` while offline or in the background. After `signed_out` or `closed`, open a new client to continue. */
export type Status = 'connecting' | 'syncing' | 'online' | 'signed_out' | 'closed';

const toContent = (content: string | Content) => (typeof content === 'string' ? { text: { text: content } } : content);

/** KithClient keeps one user's chats in sync, and sends their messages. Its methods reject with a KithError. */
export class KithClient {
  /** The server's address, without a trailing slash. */
  readonly url: string;
  /** The options that the client was opened with. */
  readonly options: ClientOptions;
  /** The state of the connection. */
  readonly status: ReadonlySignal<Status>;
  /**
   * Why the session has ended, unless this client signed out. For a disconnect, `params.close_code` has the server's
   * code. Otherwise, the error is that of the token.
   */
  readonly sessionError: ReadonlySignal<KithError | undefined>;
  /** The chat list: pinned chats first, and then by latest message. */
  readonly chats: ReadonlySignal<readonly Chat[]>;
  /** The number of unread messages, including message requests, but not muted and archived chats. */
  readonly unreadCount: ReadonlySignal<number>;
  /**
   * True while a part of the server's cluster is down. The affected chats keep their cached state, and messages to them
   * stay in the outbox. The client catches up by itself.
   */
  readonly hasUnavailableChats: ReadonlySignal<boolean>;
  /** The commands that the server has not acknowledged. */
  readonly outbox: Outbox;
  /** The bytes sent so far by running `sendFile` uploads, by message ID. */
  readonly uploadProgress: ReadonlySignal<ReadonlyMap<string, number>>;
  /** Like uploadProgress, but also says which uploads are waiting. */
  readonly uploads: ReadonlySignal<ReadonlyMap<string, UploadProgress>>;
  /**
   * Events and signals. A chat's events arrive once and in order, including the latest 20 that were missed while
   * offline. AccessChanged replaces any others. `subscribe` returns a function that unsubscribes.
   */
  readonly events: { subscribe(listener: (event: SyncEvent) => void): () => void };
  /** timeline opens a live view of a chat, or of a thread from `openThread`. Close it when it leaves the screen. */
  readonly timeline: (chatId: number) => Timeline;
  /** watchThreads opens a live view of a group's or channel's threads, with their reply and unread counts. */
  readonly watchThreads: (chatId: number) => ThreadList;
  /** watchUser subscribes to a user's profile and presence. A shared chat may make more fields visible. */
  readonly watchUser: (userId: string, chatId?: number) => WatchedUser;
  /** The synced state behind `chats` and `timeline`, for apps that need more than those offer. */
  readonly state: LiveState;
  /** The low-level API, for plugins. It can change between versions. */
  readonly core: Core;

  readonly #storage: UserStorage;
  readonly #cache: Cache;
  readonly #tabs = createTabs();
  readonly #blobs: QueuedBlobs;
  readonly #files: Files;
  readonly #threads: Threads;
  readonly #push: ReturnType<typeof createPush>;
  readonly #lifecycle: ReturnType<typeof createLifecycle>;
  readonly #plugins: PluginHandle[] = [];
  readonly #ended = signal<'signed_out' | 'closed' | undefined>(undefined);
  readonly #sessionError = signal<KithError | undefined>(undefined);
  readonly #pins = new Set<string>();
  readonly #typingIn = new Set<number>();
  /** By chat, settles when the last file has been copied into the outbox. Later messages wait for it, to keep their order. */
  readonly #copying = new Map<number, Promise<unknown>>();
  #startOptions: StartOptions;
  #opening?: Promise<void>;
  #auth?: Auth;
  #owner?: Owner;
  #token?: string;
  #fetchingToken?: Promise<string>;
  #starting?: Promise<void>;
  #stopping?: Promise<void>;
  #erasing?: Promise<unknown>;
  #closing?: Promise<void>;

  /**
   * open loads the stored state, and connects in the background. If it cannot get a token, it shows the chats of
   * the storage's last user. It rejects with `storage` if the storage cannot be read at all.
   */
  static async open(options: ClientOptions): Promise<KithClient> {
    const kith = KithClient.create(options);
    await kith.start();
    return kith;
  }

  /** create returns a client that waits for `start`, so that an app can use its signals before a user has signed in. */
  static create(options: ClientOptions): KithClient {
    if (!/^https?:\/\//.test(options.url)) throw new KithError('invalid', 'url must start with http:// or https://');
    if (!options.token && !options.getToken && !options.auth)
      throw new KithError('invalid', 'token, getToken or auth is required');
    return new KithClient(options);
  }

  /** start does the work of `open` for a client from `create`. Later calls return the first call's result. */
  start(options?: StartOptions): Promise<void> {
    if (!this.#opening) this.#startOptions = { ...this.options, ...options };
    return (this.#opening ??= this.#open().catch(async (error) => {
      await this.close();
      throw error;
    }));
  }

  private constructor(options: ClientOptions) {
    this.options = options;
    this.#startOptions = options;
    this.#auth = options.auth;
    this.url = options.url.replace(/\/+$/, '');
    const storage = options.userStorage ?? options.storage ?? memoryStorage();
    this.#storage = new UserStorage(storage, this.#report, options.isStorageOptional);
    this.#cache = createCache(this.#storage, this.#report);
    const core = (this.core = this.#createCore());
    const { closeCode, connected } = core.connection;
    const sent = trackSentMessages(core);
    guardEncryptedChats(core, (method, request) => this.callServer(method, request));
    const deliveries = createDeliveryReports(core);
    this.#threads = createThreads(core);
    this.#lifecycle = createLifecycle(core, {
      stayConnected: options.stayConnected,
      saveCache: async () => this.#stopping ?? this.#cache.flush(),
      hasWork: () =>
        core.sync.catchingUp.value ||
        core.outbox.items.value.some((item) => !item.error) ||
        sent.acknowledged.value.length > 0 ||
        deliveries.pending.value.size > 0 ||
        this.#threads.pendingReads.value.size > 0 ||
        [...core.store.dialogs.value.values()].some((d) => d.pendingRead),
    });
    const { flush } = this.#lifecycle;
    const stopped = computed(() => {
      if (this.#ended.value === 'closed') return new KithError('offline', 'the client is closed');
      return this.#ended.value && new KithError('unauthorized', 'the user is signed out');
    });
    this.status = observable(
      () => this.#ended.value ?? (!connected.value ? 'connecting' : core.sync.catchingUp.value ? 'syncing' : 'online'),
      core.onError,
    );
    this.chats = observableList(() => listChats(core, sent), core.onError);
    this.unreadCount = observable(() => countUnread(this.chats.value), core.onError);
    this.hasUnavailableChats = observable(() => core.sync.hasUnavailableChats.value, core.onError);
    this.sessionError = observable(() => this.#sessionError.value, core.onError);
    this.#blobs = createQueuedBlobs(core, this.#storage);
    this.outbox = createOutbox(core, {
      stopped,
      sent,
      blobs: this.#blobs,
      tabs: this.#tabs,
      rules: () => this.#startOptions.outboxRules ?? {},
      isShared: () => Boolean(this.#storage.base?.sharedName),
      onWork: flush,
      onMessage: (chat) => this.#typingIn.delete(chat),
      isStorageOptional: options.isStorageOptional,
      maxItems: options.maxOutbox,
    });
    this.events = { subscribe: core.sync.onEvent };
    this.state = createLiveState(core, this.#threads, this.#tabs, flush);
    this.timeline = createTimelines(core, sent, this.state, deliveries.add);
    this.watchThreads = shared((chat: number) => openThreadList(core, this.#threads, chat));
    this.watchUser = shared((id: string, chat?: number) => watchUser(core, id, chat));
    const ended = new AbortController();
    this.#ended.subscribe((status) => status && ended.abort());
    this.#files = new Files(this, {
      blobs: this.#blobs,
      tabs: this.#tabs,
      closed: ended.signal,
      loadRules: () => this.#startOptions.loadFileRules?.(),
    });
    this.uploads = this.#files.progress;
    this.uploadProgress = computed(
      () => new Map([...this.uploads.value].flatMap(([id, { bytes }]) => (bytes === undefined ? [] : [[id, bytes]]))),
    );
    this.#push = createPush(core, ended.signal);
    closeCode.subscribe((code) => {
      if (!code) return;
      if (code === codeSignedOut) this.#erase().catch(this.#report);
      const message = `the server ended the connection with code ${code}`;
      this.#endSession(
        new KithError(code === codeRestricted ? 'restricted' : 'unauthorized', message, {
          params: { close_code: `${code}` },
        }),
      );
    });
  }

  /** The user's ID. It is empty while a client with a new storage waits for its first token. */
  get userId(): string {
    return this.core.store.me.value;
  }

  /** The tenant that the token names. */
  get tenant(): string {
    return this.#owner?.tenant ?? '';
  }

  /** The device that the token names. */
  get deviceId(): string {
    return this.#owner?.device ?? '';
  }

  /** The user's part of the storage, for plugins. `signOut` erases it. */
  get storage(): Storage {
    return this.#storage;
  }

  /**
   * autosave stores the result of `read` under a key of `storage` whenever its signals change. Writes are batched with
   * the cache's, and only one tab makes them. Use it for data that the app can fetch again.
   */
  autosave(key: string, read: () => unknown): void {
    this.#cache.autosaveRow(key, read);
  }

  /** clearCache deletes the stored chats and autosaved values, and stores no more of them. The outbox stays. */
  clearCache(): Promise<void> {
    return this.#cache.clear();
  }

  /** user returns a user's cached card, and fetches it if necessary. Use `watchUser` for live presence. */
  user(userId: string): ReadonlySignal<Person> {
    return observable(() => this.core.people.person(userId), this.#report);
  }

  /** openDirect returns the ID of the direct chat with a user. Creating the chat needs a connection. */
  async openDirect(userId: string): Promise<number> {
    const known = this.chats.peek().find((c) => c.peer === userId && !c.isRequest && !c.dialog.info?.encrypted);
    if (known && !this.core.connection.connected.peek()) return known.id;
    return (await this.call('Directs.Open', { user_id: userId })).conversation_id!;
  }

  /**
   * openThread returns the ID of a message's thread, and creates the thread if necessary. Use the ID like a chat's, with
   * `timeline`, `send`, `sendFile`, `edit`, `delete` and `react`. The last 20 threads also open offline. It rejects with
   * the reason `thread_not_found` if the message is deleted or hidden, or is not in an unencrypted group or a channel.
   */
  async openThread(chatId: number, seq: number): Promise<number> {
    const stored = untracked(() => this.#threads.storedId(chatId, seq));
    if (stored && !this.core.connection.connected.peek()) return stored;
    const { thread } = await this.#lifecycle.whileConnected(() => this.#threads.open(chatId, seq));
    return thread!.thread_id!;
  }

  /** setThreadFollowing follows, mutes or unfollows the thread of a message. It needs a connection. */
  setThreadFollowing(chatId: number, seq: number, following: Following): Promise<void> {
    return this.#lifecycle.whileConnected(() => this.#threads.setFollowing(chatId, seq, followingValues[following]));
  }

  /**
   * send queues a message, and returns its ID once it is stored. `fields` sets more of the request, such as `reply`.
   * Without the encryption plugin, it rejects with the reason `encryption_required` for an encrypted chat.
   */
  async send(
    chatId: number,
    content: string | Content,
    fields?: Omit<Request<'Messages.Send'>, 'conversation_id' | 'content' | 'request_id'>,
  ): Promise<string> {
    if (this.core.encrypted.has(chatId) && !this.core.hooks.fileEncryption) throw encryptionRequired();
    if (this.#copying.has(chatId)) await this.#copying.get(chatId);
    return this.outbox.enqueue('Messages.Send', { ...fields, conversation_id: chatId, content: toContent(content) });
  }

  /**
   * epoch is the server's epoch as of the last sync, or '' if it is unknown. The client adds it to each command. If
   * your app keeps a seq for a long time, such as in a draft, keep the epoch with it and pass it with the command.
   */
  get epoch(): string {
    return this.core.epoch.peek();
  }

  /**
   * edit queues a change to a sent message, and returns the outbox item's ID. A string replaces only the text or
   * caption, and needs a connection if the message is not cached.
   */
  async edit(chatId: number, seq: number, change: string | Content, fields?: { epoch?: string }): Promise<string> {
    const content =
      typeof change === 'string' ? withText(await this.#contentOf(chatId, seq), { text: change }) : change;
    if (!content) throw new KithError('invalid', 'the message has no text or caption');
    return this.outbox.enqueue('Messages.Edit', { ...fields, conversation_id: chatId, seq, content });
  }

  /** delete queues the deletion of a message for everyone, and returns the outbox item's ID. */
  delete(chatId: number, seq: number): Promise<string> {
    return this.outbox.enqueue('Messages.Revoke', { conversation_id: chatId, seq });
  }

  /**
   * react queues a replacement of the user's reactions to a message, and returns the outbox item's ID. An empty list
   * removes them. The change shows at once, and is reverted if the item fails.
   */
  react(chatId: number, seq: number, emojis: readonly string[]): Promise<string> {
    return this.outbox.enqueue('Reactions.React', { conversation_id: chatId, seq, emoji: [...emojis] });
  }

  /** accept queues the acceptance of a message request, and returns the outbox item's ID. */
  accept(chatId: number): Promise<string> {
    return this.outbox.enqueue('Directs.Accept', { conversation_id: chatId });
  }

  /** decline queues the removal of a message request, and returns the outbox item's ID. The sender is not told. */
  decline(chatId: number): Promise<string> {
    return this.outbox.enqueue('Directs.Decline', { conversation_id: chatId });
  }

  /** sendFile queues a message with a copy of a file, and returns its ID. The upload resumes after a restart. */
  sendFile(chatId: number, file: Blob | Uint8Array, options: SendFileOptions = {}): Promise<string> {
    const send = () => this.#files.send(chatId, file, options);
    const queued = this.#copying.get(chatId)?.then(send) ?? send();
    const settled: Promise<unknown> = Promise.allSettled([queued]).then(
      () => this.#copying.get(chatId) === settled && this.#copying.delete(chatId),
    );
    this.#copying.set(chatId, settled);
    return queued;
  }

  /**
   * submitWithFiles is like `outbox.submit`, for any command with files, such as an album or a profile photo. `build`
   * returns the request, and calls `add` for each file. The files survive a restart only in `indexedDbStorage`.
   */
  submitWithFiles<M extends Method>(
    method: M,
    build: (add: AddFile) => Omit<Request<M>, 'request_id'>,
    options?: Omit<EnqueueOptions, 'id' | 'parts'>,
  ): Promise<Reply<M>> {
    return this.#files.submit(method, build, options);
  }

  /** queuedFiles returns the files of an item from `submitWithFiles`, in the order of its `parts`. */
  queuedFiles(id: string): Promise<Blob[] | undefined> {
    return this.#blobs.get(id);
  }

  /** transfer sends a file to an upload that another method has begun. It resumes, but does not retry after an error. */
  transfer(ref: string, file: Blob, options: TransferOptions = {}): Promise<void> {
    return this.#files.transfer(ref, file, options);
  }

  /** upload uploads a file without copying it, and returns its ref. It resumes after network errors. */
  upload(file: Blob | Uint8Array, options: UploadOptions = {}): Promise<string> {
    return this.#files.upload(file, options);
  }

  /** download fetches a file. For an attachment, pass its `ref` and the message's `conversation_id` and `seq`. */
  download(file: FilePlace, options: DownloadOptions = {}): Promise<Blob> {
    return this.#files.download(file, options);
  }

  /** registerPush registers a push token, and waits while offline. Call it at each start. It needs the `push` consent. */
  registerPush(address: PushAddress): Promise<void> {
    void this.#lifecycle.flush();
    return this.#push.register(address);
  }

  /**
   * setForeground reports whether the app is on screen. While it is, the user's devices get no message pushes.
   * In the background, the client sends what is queued and then disconnects, unless `stayConnected` is set. It gives up
   * after 5 seconds without progress, or 25 seconds in total. It connects again briefly if the app sends or calls.
   */
  setForeground(foreground: boolean): void {
    this.#lifecycle.setForeground(foreground);
    this.#push.setForeground(foreground);
  }

  /**
   * setFocused reports whether the user is looking at the app. Once it has been called, it decides about pushes in place
   * of setForeground. Call it again after registering a push token with `call`.
   */
  setFocused(focused: boolean): void {
    this.#push.setFocused(focused);
  }

  /**
   * reconnect replaces the socket at once. Call it when the network changes. Calls in flight fail with `offline`,
   * the outbox resends, and uploads resume. It does nothing while the client is disconnected in the background.
   */
  reconnect(): void {
    this.#fetchingToken = undefined; // The request may hang on the previous network.
    this.#auth?.cancelRefresh?.();
    this.core.connection.reconnect();
  }

  /** sendTyping shows that the user is typing. It is rate-limited and best effort, so call it on every keystroke. */
  sendTyping(chatId: number): void {
    if (this.#typingIn.has(chatId) || !this.core.connection.connected.peek()) return;
    this.#typingIn.add(chatId);
    this.core.timers.after(typingInterval, () => this.#typingIn.delete(chatId));
    this.call('Typing.Type', { conversation_id: chatId }).catch(() => {});
  }

  /** call invokes any API method once. Use `outbox.enqueue` for a command that must survive being offline. */
  async call<M extends Method>(method: M, request: Request<M>, { passive }: CallOptions = {}): Promise<Reply<M>> {
    if (passive) return this.core.connection.call(method, request);
    const send = () => this.#route(method, request) ?? this.callServer(method, request);
    return method in httpMethods ? send() : this.#lifecycle.whileConnected(send);
  }

  /** callHttp is like call, but always uses HTTP. It also works before `start`, and while there is no socket. */
  async callHttp<M extends Method>(method: M, request: Request<M>, options?: HttpCallOptions): Promise<Reply<M>> {
    const send = () => this.#post(method, request, options);
    return (this.userId ? this.#route(method, request, send) : undefined) ?? send();
  }

  /** callServer is like call, but bypasses plugins. Never pass it the content of an encrypted chat. */
  async callServer<M extends Method>(method: M, request: Request<M>): Promise<Reply<M>> {
    if (this.#closing) throw new KithError('offline', 'the client is closed');
    // A restricted user cannot connect, but can meet the requirements over HTTP.
    if (this.#ended.peek() && !this.#stopping) return this.#post(method, withEpoch(method, request, this.epoch));
    return this.core.connection.callServer(method, request);
  }

  /** getToken returns the current access token, or a new one if `refresh` is set. */
  async getToken(refresh = false): Promise<string> {
    if (this.#token && !refresh) return this.#token;
    return (this.#fetchingToken ??= this.#fetchToken(refresh).finally(() => (this.#fetchingToken = undefined)));
  }

  /**
   * signOut erases the user's local data, including unsent messages, and signs the device out if the server is
   * reachable. Set `isRevoked` if the server has already ended the session, as after the account's deletion. Call `close`
   * afterward to release the storage.
   */
  async signOut({ isRevoked = false } = {}): Promise<void> {
    if (this.#closing) throw new KithError('offline', 'the client is closed');
    const erased = this.#erase({ tellServer: true, isRevoked });
    this.#ended.value = 'signed_out';
    await erased;
  }

  /** close disconnects, saves the cache and closes the storage. Unsent messages are sent after the next `open`. */
  close(): Promise<void> {
    this.#ended.value = 'closed';
    return (this.#closing ??= this.#stop()
      .finally(() => this.#erasing)
      .finally(() => this.#storage.base?.close?.()));
  }

  async #contentOf(chatId: number, seq: number): Promise<Content> {
    const message =
      find(this.core.store.log(chatId).peek(), seq) ??
      find(fromPage(await this.call('Messages.History', { conversation_id: chatId, around: seq, limit: 1 })), seq);
    if (message?.body.content) return message.body.content;
    throw new KithError('not_found', 'the message was not found', { reason: 'message_not_found' });
  }

  #createCore(): Core {
    const { backoff, errorMessage, websocket = platform.websocket, now = () => Date.now() } = this.options;
    return createCore({
      url: this.url,
      websocket,
      backoff,
      now,
      serverNow: this.options.serverNow ?? now,
      strictOrder: !this.options.allowGaps,
      callHttp: (method, request) =>
        method in httpMethods && !this.#stopping ? this.#post(method, request as never) : undefined,
      storage: this.#storage,
      autosave: this.#cache.autosave,
      toError: errorMessage ? (problem) => this.#describe(fromProblem(problem), problem) : fromProblem,
      onError: this.#report,
      device: () => ({ sdk: 'kith-typescript', ...this.options.device }),
      getToken: () =>
        this.getToken(Boolean(this.#token)).catch((error: KithError) => {
          if (error.code !== 'unauthorized') throw error;
          this.#endSession(error);
          return '';
        }),
      pins: this.options.encryptedChats ?? {
        has: (key) => this.#pins.has(key),
        add: (keys) => {
          for (const key of keys) this.#pins.add(key);
          this.#storage.write(keys.map((key) => [pinPrefix + key, true])).catch(this.#report);
        },
        delete: (key) => {
          this.#pins.delete(key);
          this.#storage.write([[pinPrefix + key, undefined]]).catch(this.#report);
        },
      },
    });
  }

  #route<M extends Method>(method: M, request: Request<M>, send?: () => Promise<Reply<M>>) {
    return this.core.hooks.route?.(method, request, send) as Promise<Reply<M>> | undefined;
  }

  async #post<M extends Method>(method: M, request: Request<M>, options: HttpCallOptions = {}): Promise<Reply<M>> {
    const { timeout, signal, auth = this } = options;
    const send = (token?: string) =>
      post(this.url, method, request, { token, timeout, signal, fetch: this.options.fetch });
    try {
      return await (httpMethods[method] === false ? send() : withToken(auth, send));
    } catch (error) {
      throw error instanceof KithError ? await this.#describe(error, { ...error, detail: error.message }) : error;
    }
  }

  /** describe gives an error the app's message for it. */
  async #describe(error: KithError, problem: Problem): Promise<KithError> {
    error.message = (await this.options.errorMessage?.(problem)) ?? error.message;
    return error;
  }

  async #open() {
    const { token, userId } = this.options;
    const lastOwner = await this.#storage.lastOwner(userId);
    if (token || !userId || !lastOwner) await Promise.race([this.#tryToken(), this.core.timers.sleep(networkTimeout)]);
    const owner = parseToken(this.#token ?? '') ?? lastOwner;
    if (this.#ended.peek()) return;
    if (owner) await (this.#starting = this.#start(owner));
    else this.#startWithFirstToken().catch((error) => this.#endSession(error));
  }

  #tryToken(): Promise<string | void> {
    return this.getToken().catch((error: KithError) => {
      if (error.code === 'unauthorized') this.#endSession(error);
    });
  }

  async #startWithFirstToken() {
    for (let attempt = 0; !this.#ended.peek(); attempt++) {
      if (this.#token) return (this.#starting = this.#start(parseToken(this.#token)!));
      await this.core.timers.sleep(retryDelay(attempt, this.options.backoff));
      await this.core.timers.until(() => !this.core.connection.paused.value);
      await this.#tryToken();
    }
  }

  async #start(owner: Owner) {
    const { store, sync, outbox } = this.core;
    this.#owner = owner;
    const selected = this.#storage.select(owner);
    store.me.value = owner.user;
    await selected;
    const sharedName = this.#storage.base?.sharedName;
    const [pins, items, cache] = await Promise.all([
      this.#storage.read(pinPrefix),
      loadOutbox(this.core),
      deleteOrphans(this.core).then(() => this.#cache.load(!sharedName)),
    ]);
    for (const key of pins.keys()) this.#pins.add(key.slice(pinPrefix.length));
    if (this.#ended.peek()) return;
    sync.load(cache);
    this.#threads.load(cache);
    if (sharedName) this.#plugins.push(this.#tabs.join(this, sharedName, this.#cache, this.#followSignOut));
    await this.#attachPlugins();
    if (this.#ended.peek()) return;
    outbox.add(items);
    sync.connect(this.#token ?? '');
  }

  /** followSignOut applies another tab's sign-out. That tab has told the server only about its own device. */
  readonly #followSignOut = ({ keepOutbox, device }: SignOut) => {
    this.#erase({ keepOutbox, tellServer: !keepOutbox && device !== this.deviceId }).catch(this.#report);
    if (this.#closing) return;
    this.#sessionError.value = new KithError('unauthorized', 'the user has signed out in another tab', {
      reason: 'device_signed_out',
    });
    this.#ended.value = 'signed_out';
  };

  async #attachPlugins() {
    for (const plugin of this.#startOptions.plugins ?? []) this.#plugins.push((await plugin(this)) ?? {});
  }

  /** selectLastOwner lets signOut erase the data of a session that had already ended when the client opened. */
  async #selectLastOwner() {
    const { userId } = this.options;
    this.#owner = await this.#storage.lastOwner(userId);
    if (!this.#owner) {
      for (const plugin of this.#startOptions.plugins ?? [])
        if (userId) this.#plugins.push({ erase: () => plugin.eraseUser?.(userId) });
      return;
    }
    await this.#storage.select(this.#owner);
    this.core.store.me.value = this.#owner.user;
    await this.#attachPlugins();
  }

  async #fetchToken(refresh: boolean): Promise<string> {
    const auth = this.#auth;
    const { getToken } = this.options;
    let token = refresh ? undefined : this.options.token;
    if (refresh && auth?.canRefresh?.() === false) throw new KithError('unauthorized', 'the token has expired');
    try {
      token ||= await withTimeout(tokenTimeout, auth ? auth.getToken(refresh) : getToken?.());
    } catch (cause) {
      if (!(cause instanceof KithError)) throw new KithError('offline', 'getToken failed', { cause });
      if (revokedReasons.includes(cause.reason ?? '') && !this.#erasing) {
        // A restored server also returns device_signed_out.
        const keepOutbox = cause.reason === 'device_signed_out' && !this.options.eraseOutboxWhenRevoked;
        this.#erase({ keepOutbox }).catch(this.#report);
        this.#endSession(cause);
        this.#sessionError.value = cause; // The session may have ended before, for a lesser reason.
      }
      throw cause;
    }
    if (!auth && !getToken && !token) throw new KithError('unauthorized', 'the token has expired');
    const session = parseToken(token?.trim() ?? '');
    // A captive portal can answer getToken with its own page, so that case is retried.
    if (!session)
      throw new KithError(token === this.options.token ? 'unauthorized' : 'offline', 'the token is not a JWT');
    // Only encryption keys are stored under the device claim, so a backend may change it for other clients.
    const usesEncryption = Boolean(this.core.hooks.fileEncryption);
    const expected = this.#owner && { ...this.#owner, device: usesEncryption ? this.#owner.device : session.device };
    const isOtherUser = this.options.userId && this.options.userId !== session.user;
    if (isOtherUser || (expected && !isSameSession(expected, session))) {
      const error = new KithError('unauthorized', 'the token belongs to another user or device; open a new client', {
        reason: 'session_mismatch',
      });
      this.#endSession(error);
      void this.#storage.remember(session);
      this.#stop().then(() => this.#clearMemory(), this.#report);
      throw error;
    }
    this.#owner = expected;
    return (this.#token = session.token);
  }

  /** endSession disconnects for good. It keeps the stored outbox, which is sent when the same user signs in again. */
  #endSession(error: KithError) {
    if (this.#ended.peek()) return;
    this.#sessionError.value = error;
    this.#ended.value = 'signed_out';
    this.core.connection.disconnect();
    this.core.connection.closeCode.value ||= codeExpired; // Stops the encryption engine, so that another tab can run it.
    this.#report(error);
  }

  /** erase stops the client and deletes the user's data. Call it before changing the status, so that `close` waits for it. */
  async #erase({ keepOutbox = false, tellServer = false, isRevoked = false } = {}) {
    if (this.#closing) return;
    this.#starting ??= this.#selectLastOwner().catch(this.#report);
    const erased = Promise.all([this.#stop(), this.#erasing]).then(async () => {
      // The app may be killed while it waits for the server, so the data is erased first.
      this.#clearMemory();
      const steps = [
        this.#storage.erase(keepOutbox),
        this.#takeSession(tellServer),
        ...this.#plugins.map(async (plugin) => plugin.erase?.({ keepOutbox })),
      ];
      await Promise.allSettled(steps);
      const isConfirmed = isRevoked || (tellServer && (await this.#signOutDevice()));
      this.#token = undefined;
      await this.#auth?.signOut?.({ isRevoked: isConfirmed });
      await Promise.all(steps); // Reports a failed step.
    });
    this.#erasing = erased.catch(() => {}); // The caller reports it.
    await erased;
  }

  async #takeSession(tellServer: boolean) {
    if (this.#auth?.takeSession) this.#auth = await this.#auth.takeSession(tellServer);
  }

  /** signOutDevice reports whether the server has the device as signed out. It never rejects, so it works offline. */
  #signOutDevice(): Promise<boolean> {
    const options = { timeout: signOutTimeout, fetch: this.options.fetch };
    const signOut = (token: string) =>
      post(this.url, 'Devices.SignOut', { device_id: parseToken(token)?.device }, { ...options, token });
    return withTimeout(signOutTimeout, withToken(this.#auth ?? this, signOut)).then(
      () => true,
      (error: KithError) => error.code === 'unauthorized',
    );
  }

  #stop(): Promise<void> {
    return (this.#stopping ??= (async () => {
      this.core.connection.disconnect();
      await this.#starting?.catch(() => {}); // Already reported.
      this.core.timers.close();
      await Promise.allSettled(this.#plugins.map(async (plugin) => plugin.close?.()));
      await this.#cache.close();
      this.#storage.seal();
    })());
  }

  #clearMemory() {
    const { store, outbox } = this.core;
    batch(() => {
      store.dialogs.value = new Map();
      for (const chat of store.logs.keys()) store.clearLog(chat);
      outbox.items.value = [];
    });
  }

  readonly #report = (cause: unknown) => {
    const error = cause instanceof KithError ? cause : new KithError('internal', String(cause), { cause });
    if (this.#stopping && error.code === 'offline') return; // Work that the shutdown interrupted.
    (this.options.onError ?? console.error)(error);
  };
}
