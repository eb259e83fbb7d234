// The app's rules for the SDK's outbox: sharing it between tabs, disappearing message timers, and what the user
// sees when a command fails.

import { textOf, type KithError, type Method, type Reply, type Request } from '@kith/sdk';
import {
  laneOf,
  makesMessage,
  mayBeSent,
  reasonLost,
  uploading,
  type EnqueueOptions,
  type OutboxItem,
} from '@kith/sdk/core';
import { signal } from '@preact/signals';
import { core } from '../api/core.ts';
import { perConversation } from './per-conversation.ts';
import { load, save } from './persist.ts';
import { serverNow } from './time.ts';

export { isProtective, laneOf, makesMessage, uploading, type OutboxItem, type PendingFile } from '@kith/sdk/core';
export const { items: outbox, resume: flush, markFailed, replace } = core.outbox;
const { add, create, get, policy, remove, retry, waiters } = core.outbox;

// This import can fail offline. Reconnecting calls the hook again.
core.hooks.upload = () =>
  import('../messaging/files/upload.ts').then(
    (m) => m.uploadAll(),
    () => {},
  );

/** pending returns a conversation's outbox items for one method. */
export const pending = <M extends Method>(method: M, conversation: number) =>
  outbox.value.filter((s): s is OutboxItem<M> => s.method === method && s.request.conversation_id === conversation);

/** autoDelete holds the disappearing messages timer shown to the user, in seconds. */
export const autoDelete = perConversation<number | undefined>(undefined);

/**
 * shortestAutoDelete holds the shortest timer that the user has been shown. They may still expect it after
 * another member extends or disables the timer.
 */
export const shortestAutoDelete = perConversation<number | undefined>(undefined);

/**
 * withTimer attaches the expected timer to a message, so that the server rejects the message rather than keep
 * it longer.
 */
function withTimer(s: OutboxItem): OutboxItem {
  if (!makesMessage(s)) return s;
  return {
    ...s,
    request: {
      ...s.request,
      auto_delete_seconds: shortestAutoDelete(laneOf(s)!).peek() ?? autoDelete(laneOf(s)!).peek(),
    },
  } as OutboxItem;
}

/** restore loads and sends persisted items, including those queued by other tabs. */
export async function restore() {
  // The read can be slow. An item that is sent or discarded meanwhile must not be queued again.
  const queued = new Set(outbox.peek().map((item) => item.id));
  const stored = await load<OutboxItem>('outbox:');
  add([...stored.values()].filter((item) => !queued.has(item.id)));
}

/**
 * enqueue queues a command without waiting for storage, which a browser may block. The promise resolves with the
 * reply, or rejects on a permanent error.
 */
export function enqueue<M extends Method>(
  method: M,
  request: Omit<Request<M>, 'request_id'>,
  options?: EnqueueOptions,
): Promise<Reply<M>> {
  const item = withTimer(create(method, request, options));
  add([item]);
  if (get(item.id) === item) void save(`outbox:${item.id}`, item); // If the item was sent, a newer copy is already saved.
  const reply = new Promise<Reply<M>>((resolve, reject) => waiters.set(item.id, { resolve, reject }));
  reply.catch(() => {}); // Callers may ignore the promise; the UI shows failures anyway.
  return reply;
}

/** lastError is the message shown in the error toast. */
export const lastError = signal('');

/**
 * droppedCount is the number of changes that expired without a response. They are persisted until the user
 * dismisses OutboxWarning.
 */
export const droppedCount = signal(0);

function warn(sent: OutboxItem) {
  void save(`undone:${sent.id}`, sent);
  void save('warned', (droppedCount.value = droppedCount.value + 1));
}

/** resend retries a failed item. */
export function resend(id: string) {
  const item = get(id);
  if (item) void retry({ ...withTimer(item), sentAt: serverNow() });
}

/** discard removes an item in all tabs. */
export function discard(id: string) {
  void remove(id);
  announceRemoval(id, false);
}

/**
 * announceRemoval removes an item in the other tabs. If `done` is set, a tab that is awaiting the reply keeps the
 * item, so that it can get the reply by resending.
 */
export const announceRemoval = (id: string, done: boolean) => tabs.postMessage([id, done]);

const tabs = new BroadcastChannel('kith-discarded');
tabs.onmessage = ({ data: [id, done] }) => {
  if (!done || !waiters.has(id)) void remove(id);
};

// Messages keep their order, and are sent before the user leaves. A deletion or a ban must not wait for a large file.
policy.mayOvertakeUpload = (item) => !makesMessage(item) && item.method !== 'Groups.Leave';

policy.retryExpired = (item) => {
  if (item.method === 'Consents.Withdraw') warn(item); // A repeat could withdraw a newer consent.
  return isSafeToRepeat(item);
};

/**
 * isSafeToRepeat reports whether an item should be retried even after the deduplication window. This applies to
 * privacy and safety commands, unless repeating them could delete newer messages.
 */
function isSafeToRepeat({ method, request }: OutboxItem) {
  const { audience, delete_messages, on, paused } = request as {
    audience?: string;
    delete_messages?: boolean;
    on?: boolean;
    paused?: boolean;
  };
  if (method.startsWith('Modes.')) return on;
  if (/\.Set(Sharing|Frequent)$/.test(method)) return !on;
  return (
    audience === 'NOBODY' ||
    paused ||
    (!delete_messages &&
      /^Consents\.Withdraw|\.(Block|Hide|Remove|Revoke\w*|SignOut|Stop\w*|CancelScheduled)$/.test(method))
  );
}

/** Items older than this, in ms, may have been sent by another tab. It must stay below the SDK's 1-hour retry margin. */
const maxFreshAge = 60_000;

/** A message is sent without its typed mentions once their lookup has failed this often. */
const maxLookupFailures = 8;
const lookupFailures = new WeakMap<OutboxItem, number>();

policy.beforeSend = (item) => {
  const sent = Date.now() - item.at < maxFreshAge ? undefined : firstSentInAnyTab(item);
  if (!['Messages.Send', 'Messages.Edit', 'Timers.Schedule', 'Timers.ChangeScheduled'].includes(item.method))
    return sent;
  const { request } = item as OutboxItem<'Messages.Send'>;
  if (item.isCopy || !request.content || !textOf(request.content).text?.includes('@')) return sent;
  // Typed mentions are resolved only now, because the lookup needs a connection and must not reorder messages.
  const content = import('../messaging/messages/typed-mentions.ts')
    .then((m) => m.withTypedMentions(request.conversation_id!, request.content!))
    .catch((error: KithError) => {
      const failures = (lookupFailures.get(item) ?? 0) + 1;
      lookupFailures.set(item, failures);
      if (error.retryable && failures < maxLookupFailures) throw error; // The outbox tries the item again.
      return request.content; // The message matters more than its notification.
    });
  return Promise.all([sent, content]).then(
    ([fields, content]) => ({ ...fields, request: { ...request, content } }) as Partial<OutboxItem>,
  );
};

/**
 * firstSentInAnyTab returns when another tab first sent an item, or now if no tab has. If the item is gone
 * from storage, it returns the enqueue time as a lower bound.
 */
async function firstSentInAnyTab({ id, at }: OutboxItem) {
  const [stored] = (await load<OutboxItem>(`outbox:${id}`)).values();
  return { sentAt: stored ? (stored.sentAt ?? serverNow()) : serverNow(at) };
}

const hasText = ({ method }: OutboxItem) => method === 'Messages.Send' || method === 'Polls.Create';

// A message is resent without a rejected link preview.
policy.amend = (item, error) => {
  const content = withoutPreview(item, error);
  return content && ({ ...item, request: { ...item.request, content } } as OutboxItem);
};

// Messages and polls stay in the outbox, so that their text is not lost. Other items are dropped.
policy.onFailure = (item, error) => {
  if (makesMessage(item) && error.code === 'conflict') shortestAutoDelete(laneOf(item)!).value = undefined; // The error tells the user that the timer changed.
  if (hasText(item)) return replace(item);
  if (item.method === 'Timers.Schedule' && !waiters.has(item.id)) {
    // No composer is waiting to restore the text, so keep it as a failed message.
    const { at: _, ...request } = (item as OutboxItem<'Timers.Schedule'>).request;
    return replace({ ...item, method: 'Messages.Send', request });
  }
  if (item.method === 'Messages.Edit' && error.reason === reasonLost && !waiters.has(item.id)) {
    // The user can send the edited text as a new message.
    const { conversation_id, content } = (item as OutboxItem<'Messages.Edit'>).request;
    return replace({
      ...item,
      method: 'Messages.Send',
      request: { conversation_id, content: { text: textOf(content) } },
    });
  }
  void remove(item.id);
  if (mayBeSent(item)) warn(item);
  else if (error.code !== 'not_found' || !/^Files\.Delete$|\.MarkRead$/.test(item.method))
    lastError.value = error.message; // Deleting or reading what is gone is not an error.
  if (error.code === 'too_large')
    import('../billing/premium/prompts.tsx').then((m) => m.offerHigherLimit(error)).catch(() => {});
};

/**
 * withoutPreview returns an item's content without its link preview, if the preview may have caused the
 * error. For example, its image may have expired, or the chat may not allow images.
 */
function withoutPreview(sent: OutboxItem, { code, reason }: KithError) {
  if (uploading(sent) || (reason !== 'upload_not_found' && !['denied', 'invalid', 'too_large'].includes(code))) return;
  const { text, post } = (sent as OutboxItem<'Messages.Send'>).request.content ?? {};
  if (text?.preview) return { text: { ...text, preview: undefined } };
  if (post?.link?.media) return { post: { ...post, link: { url: post.link.url } } };
}
