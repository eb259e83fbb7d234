// Sends the outbox. Each command is retried with the same request ID, so it takes effect once despite
// reconnects and restarts.

import { batch, signal } from '@preact/signals-core';
import type { Connection } from './connection.ts';
import type { Context } from './context.ts';
import { withEpoch } from './epoch.ts';
import { isUnreachable, type KithError } from './errors.ts';
import type { Method } from './methods.ts';
import {
  isProtective,
  laneOf,
  makesMessage,
  reasonExpired,
  uploading,
  withoutQuote,
  type EnqueueOptions,
  type OutboxItem,
} from './outbox-item.ts';
import { reopenThread } from './outbox-restore.ts';
import { retryDelay } from './timers.ts';
import { randomId } from './token.ts';

/** How long a retry is safe, in ms: the server's 24-hour deduplication window, minus a 1-hour margin. */
const retryWindow = 23 * 3_600_000;

/** How long a blocked lane waits if resumeBlocked is not called, in ms. */
const blockedRetry = 30_000;

/** OutboxPolicy holds the decisions that differ between apps. */
export interface OutboxPolicy {
  /** If set, an item waits until its `sentAt` is stored. Otherwise, a crash can hide that it was sent. */
  storeBeforeSend?: boolean;
  /** Reports whether an item may be sent before an earlier one in its chat has finished uploading. By default, none may. */
  mayOvertakeUpload?(item: OutboxItem): boolean;
  /** If set, a new connection sends before it syncs. On a slow link, the replies would otherwise wait behind the sync. */
  sendBeforeSync?: boolean;
  /** Returns the seq up to which the user has read a chat or thread. A new message carries it to the server. */
  lastSeen?(conversation: number): number | undefined;
  /** Returns `targets` for a new item of an encrypted chat. */
  targets?(item: OutboxItem, chat: number): OutboxItem['targets'];
  /** Returns the root of a thread that has been opened. */
  rootOf?(thread: number): OutboxItem['root'];
  /** Reports whether items must wait for a sync, because their seqs come from a cache whose epoch is unknown. */
  awaitsEpoch?(): boolean;
  /** Runs before an item is first sent. It can return fields to store, such as an earlier `sentAt`. */
  beforeSend?(item: OutboxItem): Partial<OutboxItem> | Promise<Partial<OutboxItem>> | undefined;
  /** Reports whether to retry an item even though the server may have forgotten its request ID. */
  retryExpired?(item: OutboxItem): boolean | undefined;
  /** Called with the reply, just before the item leaves the outbox. */
  onSuccess?(item: OutboxItem, reply: unknown): void;
  /** Returns a changed item to send after a permanent error, or undefined to let the item fail. */
  amend?(item: OutboxItem, error: KithError): OutboxItem | undefined;
  /** Called when an item must wait, because a part of the cluster is down. */
  onUnreachable?(): void;
  /** Handles a failed item, whose `error` is set. The default keeps it in the outbox. */
  onFailure?(item: OutboxItem, error: KithError): void;
}

export type OutboxQueue = ReturnType<typeof createOutboxQueue>;

export function createOutboxQueue(ctx: Context, { call, connected }: Pick<Connection, 'call' | 'connected'>) {
  const { storage, timers } = ctx;
  const policy: OutboxPolicy = {};

  /** items holds the pending and failed items, oldest first. */
  const items = signal<readonly OutboxItem[]>([]);
  const get = (id: string) => items.peek().find((item) => item.id === id);

  /** The callers that await a reply, by request ID. */
  const waiters = new Map<string, { resolve(reply: unknown): void; reject(error: KithError): void }>();

  let lastQueuedAt = 0;

  /** create returns a new item without queuing it. */
  function create(method: Method, request: object, options?: EnqueueOptions): OutboxItem {
    // Strictly increasing, because add sorts by it.
    lastQueuedAt = Math.max(ctx.now(), lastQueuedAt + 1, (items.peek().at(-1)?.at ?? 0) + 1);
    const item = {
      id: randomId(),
      method,
      request,
      at: lastQueuedAt,
      held: !connected.value,
      ...options,
    } as OutboxItem;
    const chat = laneOf(item) ?? 0;
    const root = policy.rootOf?.(chat);
    const targets = chat > 0 && ctx.encrypted.has(chat) && policy.targets?.(item, chat);
    if (ctx.epoch.peek()) item.epoch = ctx.epoch.peek();
    if (root) item.root = root;
    if (targets) item.targets = targets;
    const mayRepeat = options?.id && !options.parts; // The server rejects an app's ID if its request has changed.
    const last_seen_seq = makesMessage(item) && !mayRepeat && policy.lastSeen?.(laneOf(item)!);
    return last_seen_seq ? ({ ...item, request: { last_seen_seq, ...request } } as OutboxItem) : item;
  }

  /** add queues the items that are not queued yet. It does not store them. */
  function add(added: readonly OutboxItem[]) {
    items.value = [...added.filter(({ id }) => !get(id)), ...items.value].sort((a, b) => a.at - b.at);
    resume();
  }

  /** replace updates and stores an item, unless it has been removed. Only `retry` changes an item that has failed. */
  function replace(next: OutboxItem): Promise<void> {
    return get(next.id)?.error ? Promise.resolve() : overwrite(next);
  }

  function overwrite(next: OutboxItem): Promise<void> {
    if (!get(next.id)) return Promise.resolve();
    const written = storage.write([[`outbox:${next.id}`, next]]).catch(ctx.onError);
    update(next);
    return written;
  }

  /** adoptEpoch gives the items without an epoch the one in which they were queued. */
  function adoptEpoch(epoch: string) {
    for (const item of items.peek()) if (!item.epoch) void overwrite({ ...item, epoch });
  }

  function update(next: OutboxItem) {
    items.value = items.value.map((item) => (item.id === next.id ? next : item));
  }

  /** remove deletes an item and its files. */
  function remove(id: string): Promise<void> {
    const prefixes = get(id)?.parts ? ['blobs:', 'outbox:'] : ['outbox:'];
    const written = storage.write(prefixes.map((prefix) => [prefix + id, undefined])).catch(ctx.onError);
    items.value = items.value.filter((item) => item.id !== id);
    return written;
  }

  /** retry sends a failed item again. Its uploads are rechecked, because they may have expired. */
  function retry(item: OutboxItem): Promise<void> {
    const written = overwrite({ ...item, error: undefined, parts: item.parts?.map((p) => ({ ...p, done: false })) });
    resume();
    return written;
  }

  /** The lanes of encrypted chats that cannot send. Their messages wait, but their other commands do not. */
  const blocked = new Set<unknown>();
  const isBlocked = (item: OutboxItem) =>
    blocked.has(laneOf(item)) && /^Messages\.(Send|Edit)|^Reactions/.test(item.method);
  let cancelBlockedRetry: (() => void) | undefined;

  /** resumeBlocked retries the messages of all blocked lanes. */
  function resumeBlocked() {
    cancelBlockedRetry?.();
    cancelBlockedRetry = undefined;
    blocked.clear();
    drainAll();
  }

  /** block holds back an item that was not sent, and reports whether it did. */
  function block(item: OutboxItem): boolean {
    blocked.add(laneOf(item));
    cancelBlockedRetry ??= timers.after(blockedRetry, resumeBlocked);
    void replace({ ...item, held: true, sentAt: undefined });
    return isBlocked(item);
  }

  /** nextIn returns a lane's next sendable item. A forward also waits for earlier items in its source chat. */
  function nextIn(lane: unknown): OutboxItem | undefined {
    const ready = withoutOvertaken(items.value.filter((item) => !item.error && !isBlocked(item)));
    const next = ready.find((item) => laneOf(item) === lane);
    if (!next || uploading(next)) return undefined;
    const first = ready.find(
      (item) => isProtective(item) || item.request.conversation_id === next.request.conversation_id,
    );
    return first === next ? next : undefined;
  }

  /** withoutOvertaken leaves out the uploads and the items that wait for them, if the policy lets others go first. */
  function withoutOvertaken(pending: OutboxItem[]): OutboxItem[] {
    const { mayOvertakeUpload } = policy;
    if (!mayOvertakeUpload) return pending;
    const lanes = new Set<unknown>();
    return pending.filter((item) => {
      if (uploading(item)) lanes.add(laneOf(item));
      return !lanes.has(laneOf(item)) || (!uploading(item) && mayOvertakeUpload(item));
    });
  }

  /** hasSendable reports whether any item is being sent or is ready to be. It is reactive. */
  const hasSendable = () => [...new Set(items.value.map(laneOf))].some(nextIn);

  /** resume starts pending uploads, and sends queued items while connected. */
  function resume() {
    if (items.value.some(uploading)) ctx.hooks.upload?.();
    drainAll();
  }

  function drainAll() {
    for (const lane of new Set(items.value.map(laneOf))) void drain(lane);
  }

  /** backOff ends early if the connection does, so that the next connection resends at once. */
  const backOff = (failures: number) => timers.until(() => !connected.value, retryDelay(failures, ctx.backoff));

  const activeLanes = new Set<unknown>();

  async function drain(lane: unknown) {
    if (activeLanes.has(lane)) return;
    activeLanes.add(lane);
    for (let failures = 0; connected.value && !policy.awaitsEpoch?.();) {
      let item = nextIn(lane);
      if (!item) break;
      try {
        if (!item.sentAt) {
          const fields: Partial<OutboxItem> | Promise<Partial<OutboxItem>> | undefined = policy.beforeSend?.(item);
          item = {
            ...item,
            held: false,
            sentAt: ctx.serverNow(),
            ...(fields && 'then' in fields ? await fields : fields),
          };
          if (get(item.id)?.error) continue;
          if (policy.storeBeforeSend && get(item.id)) {
            await storage.write([[`outbox:${item.id}`, item]]);
            if (!get(item.id)?.error) update(item);
          } else void replace(item);
        }
        if (!items.value.includes(item)) continue; // Discarded or failed during the await.
        if (ctx.serverNow() - item.sentAt! > retryWindow && !policy.retryExpired?.(item))
          throw await ctx.toError({ code: 'expired', reason: reasonExpired, detail: 'the request may have been sent' });
        succeed(item, await send(item));
        failures = 0;
      } catch (thrown) {
        const error = thrown as KithError;
        if (isUnreachable(error)) policy.onUnreachable?.();
        if (!error.retryable && !(policy.storeBeforeSend && error.code === 'storage')) markFailed(item, error);
        else if (error.code !== 'blocked' || !block(item)) await backOff(failures++);
      }
      drainAll(); // Other lanes may have been waiting for this item.
    }
    activeLanes.delete(lane);
  }

  async function send(item: OutboxItem) {
    const fields = { ...item.request, request_id: item.id, ...(item.targets && { local_targets: item.targets }) };
    const request = withEpoch(item.method, fields, item.epoch) as never;
    try {
      return await call(item.method, request);
    } catch (error) {
      await reopenThread(call, item, error as KithError);
      return call(item.method, request);
    }
  }

  function succeed(item: OutboxItem, reply: unknown) {
    waiters.get(item.id)?.resolve(reply); // Resolve first, so that the caller resumes before the next render.
    waiters.delete(item.id);
    batch(() => {
      policy.onSuccess?.(item, reply);
      void remove(item.id);
    });
  }

  /** markFailed handles a permanent error. */
  function markFailed(item: OutboxItem, error: KithError) {
    const amended = withoutQuote(item, error) ?? policy.amend?.(item, error);
    if (amended) return void replace(amended);
    const { code, reason, params, message } = error;
    (policy.onFailure ?? replace)({ ...item, error: { code, reason, params, message } }, error);
    waiters.get(item.id)?.reject(error);
    waiters.delete(item.id);
  }

  return {
    items,
    policy,
    waiters,
    get,
    hasSendable,
    create,
    add,
    replace,
    remove,
    retry,
    adoptEpoch,
    resume,
    resumeBlocked,
    markFailed,
  };
}
