// The app's rules for the SDK's outbox: disappearing message timers, typed mentions, and what the user sees when a
// command fails.

import { laneOf, makesMessage, mayBeSent, reasonLost, textOf, uploading } from '@kith/sdk';
import type { KithError, Method, OutboxItem, OutboxRules } from '@kith/sdk';
import { signal } from '@preact/signals';
import { kith, maxQueuedItems } from '../api/client.ts';
import { t } from '../i18n/index.ts';
import { perConversation } from './per-conversation.ts';
import { load, save } from './persist.ts';
import { errorPrompts, mentionResolvers } from './slots.ts';

export { isProtective, laneOf, makesMessage, uploading, type OutboxItem, type PendingFile } from '@kith/sdk';

export const outbox = kith.outbox.items;

/** enqueue queues a command at once. Its promise resolves with the reply, and callers may ignore it. */
export const enqueue: typeof kith.outbox.submit = (...args) => reportIfFull(kith.outbox.submit(...args));

/** reportIfFull tells the user if the outbox has refused a command. It returns `reply`. */
export function reportIfFull<T>(reply: Promise<T>): Promise<T> {
  reply.catch((error: KithError) => {
    if (error.code === 'outbox_full') lastError.value = error.message = t.outboxFull;
  });
  return reply;
}

/** checkOutboxRoom reports whether a new message fits, and tells the user if not. Call it before clearing their input. */
export function checkOutboxRoom(): boolean {
  const hasRoom = outbox.peek().length < maxQueuedItems;
  if (!hasRoom) lastError.value = t.outboxFull;
  return hasRoom;
}

/** resend retries a failed item. */
export const resend = (id: string): void => void kith.outbox.retry(id);

/** discard removes an item in all tabs. */
export const discard = (id: string): void => void kith.outbox.discard(id);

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

/** lastError is the message shown in the error toast. */
export const lastError = signal('');

/**
 * droppedCount is the number of changes that expired without a response. They are persisted until the user
 * dismisses OutboxWarning.
 */
export const droppedCount = signal(0);
void load<number>('warned').then((rows) => {
  droppedCount.value += rows.get('warned') ?? 0;
});

function warn(sent: OutboxItem) {
  void save(`undone:${sent.id}`, sent);
  void save('warned', (droppedCount.value = droppedCount.value + 1));
}

function retryExpired(item: OutboxItem) {
  if (item.method === 'Consents.Withdraw') warn(item); // A repeat could withdraw a newer consent.
  return isSafeToRepeat(item);
}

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

/** A message is sent without its typed mentions once their lookup has failed this often. */
const maxLookupFailures = 8;
const lookupFailures = new WeakMap<OutboxItem, number>();

/** resolveMentions runs just before sending, because its lookup needs a connection and must not reorder messages. */
function resolveMentions(item: OutboxItem): Promise<object> | undefined {
  if (!['Messages.Send', 'Messages.Edit', 'Timers.Schedule', 'Timers.ChangeScheduled'].includes(item.method))
    return undefined;
  const { request } = item as OutboxItem<'Messages.Send'>;
  if (item.isCopy || !request.content || !textOf(request.content).text?.includes('@')) return undefined;
  const content = mentionResolvers.first(request.conversation_id!, request.content)?.catch((error: KithError) => {
    const failures = (lookupFailures.get(item) ?? 0) + 1;
    lookupFailures.set(item, failures);
    if (error.retryable && failures < maxLookupFailures) throw error; // The outbox tries the item again.
    return request.content; // The message matters more than its notification.
  });
  return content?.then((content) => ({ ...request, content }));
}

const hasText = ({ method }: OutboxItem) => method === 'Messages.Send' || method === 'Polls.Create';

/** amend resends a message without a rejected link preview. */
function amend(item: OutboxItem, error: KithError): OutboxItem | undefined {
  const content = withoutPreview(item, error);
  return content && ({ ...item, request: { ...item.request, content } } as OutboxItem);
}

/** onFailure keeps messages and polls in the outbox, so that their text is not lost. Other items are dropped. */
function onFailure(item: OutboxItem, error: KithError, isAwaited: boolean): OutboxItem | undefined {
  if (makesMessage(item) && error.code === 'conflict') shortestAutoDelete(laneOf(item)!).value = undefined; // The error tells the user that the timer changed.
  if (hasText(item)) return item;
  if (item.method === 'Timers.Schedule' && !isAwaited) {
    // No composer is waiting to restore the text, so keep it as a failed message.
    const { at: _, ...request } = (item as OutboxItem<'Timers.Schedule'>).request;
    return { ...item, method: 'Messages.Send', request };
  }
  if (item.method === 'Messages.Edit' && error.reason === reasonLost && !isAwaited) {
    // The user can send the edited text as a new message.
    const { conversation_id, content } = (item as OutboxItem<'Messages.Edit'>).request;
    return {
      ...item,
      method: 'Messages.Send',
      request: { conversation_id, content: { text: textOf(content) } },
    };
  }
  if (mayBeSent(item)) warn(item);
  else if (error.code !== 'not_found' || !/^Files\.Delete$|\.MarkRead$/.test(item.method))
    lastError.value = error.message; // Deleting or reading what is gone is not an error.
  errorPrompts.all(error);
  return undefined;
}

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

export const outboxRules: OutboxRules = {
  prepare: withTimer,
  // Messages keep their order, and are sent before the user leaves. A deletion or a ban must not wait for a large file.
  mayOvertakeUpload: (item) => !makesMessage(item) && item.method !== 'Groups.Leave',
  beforeSend: resolveMentions,
  retryExpired,
  amend,
  onFailure,
};
