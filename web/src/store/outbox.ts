// The outbox is a persistent queue of commands that the server has not acknowledged. Each command is
// retried with the same request ID, so it takes effect once despite reconnects, reloads and multiple tabs.

import { batch, signal } from '@preact/signals';
import { call, connected, ApiError, type Method, type Reply, type Request } from '../api/socket.ts';
import { randomId } from '../api/session.ts';
import { t } from '../i18n/index.ts';
import { perConversation } from './per-conversation.ts';
import { load, save } from './persist.ts';
import { serverNow } from './time.ts';

export interface OutboxItem<M extends Method = Method> {
  id: string; // The request ID.
  method: M;
  request: Request<M> & { conversation_id?: number; to_conversation_id?: number };
  at: number; // When it was queued, in Unix ms by the device's clock.
  since?: number; // For messages, the log's last seq when the message was queued.
  held?: boolean; // Queued offline and never sent, so it can still be canceled.
  left?: number; // When it was first sent, by the server's clock.
  refused?: string; // The error message. A failed item stays until the user retries or discards it.
  doubtful?: boolean; // Expired without a response, so it may have taken effect.
  parts?: PendingFile[]; // Files to upload first. Later items do not wait for the uploads.
  batch?: string; // Items in the same batch upload in order.
}

/**
 * PendingFile is the upload state of one file. The bytes are stored separately, so that state updates do
 * not rewrite them.
 */
export interface PendingFile {
  as: string; // The ref used in the request. It is a placeholder until the upload completes.
  name: string;
  mime: string;
  bytes: number;
  /**
   * Mode `image` allows conversion to a format that the server accepts. Only `original` preserves
   * metadata.
   */
  mode?: 'image' | 'document' | 'original';
  encrypt?: boolean; // The file is for an encrypted chat, so only its ciphertext may be uploaded.
  secret?: { key: string; sha256: string; bytes: number; delete_token?: string }; // Set once it is encrypted.
  conversions?: number; // Number of conversions so far.
  ref?: string; // Set once the upload has been created.
  done?: boolean; // Set once the upload has completed.
  round?: number; // Number of times that the upload was restarted.
}

export const uploading = (s: OutboxItem) => Boolean(s.parts?.some((p) => !p.done));

/** outbox holds the pending items, oldest first. */
export const outbox = signal<readonly OutboxItem[]>([]);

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

export const makesMessage = (s: OutboxItem) => ['Messages.Send', 'Messages.Forward', 'Polls.Create'].includes(s.method);

/**
 * timed attaches the expected timer to a message, so that the server rejects the message rather than keep
 * it longer.
 */
function timed(s: OutboxItem): OutboxItem {
  if (!makesMessage(s)) return s;
  return {
    ...s,
    request: {
      ...s.request,
      auto_delete_seconds: shortestAutoDelete(laneOf(s)!).peek() ?? autoDelete(laneOf(s)!).peek(),
    },
  } as OutboxItem;
}

const answered = new Map<string, (reply: unknown, refused?: ApiError) => void>();
let settled: (sent: OutboxItem, reply: unknown) => void = () => {};

/**
 * restore loads and sends persisted items, including those queued by other tabs. `settle` is called with
 * each successful reply before its item leaves the outbox.
 */
export async function restore(settle: typeof settled) {
  settled = settle;
  const left = [...(await load<OutboxItem>('outbox:')).values()].filter(
    (s) => !outbox.value.some((here) => here.id === s.id),
  );
  outbox.value = [...left, ...outbox.value].sort((a, b) => a.at - b.at);
  flush();
}

/** enqueue queues a command. The promise resolves with the reply, or rejects on a permanent error. */
export function enqueue<M extends Method>(
  method: M,
  request: Omit<Request<M>, 'request_id'>,
  more?: Partial<Pick<OutboxItem, 'id' | 'since' | 'parts' | 'batch'>>,
): Promise<Reply<M>> {
  const at = Math.max(Date.now(), (outbox.value.at(-1)?.at ?? 0) + 1); // Strictly increasing, because restore sorts by it.
  const sending = timed({
    id: randomId(),
    method,
    request,
    at,
    held: !connected.value,
    ...more,
  } as unknown as OutboxItem);
  outbox.value = [...outbox.value, sending];
  flush();
  if (outbox.value.includes(sending)) void save(`outbox:${sending.id}`, sending); // If flush sent the item, it has already saved a newer copy.
  const answer = new Promise<Reply<M>>((resolve, reject) => {
    answered.set(sending.id, (reply, refused) => (refused ? reject(refused) : resolve(reply as Reply<M>)));
  });
  answer.catch(() => {}); // Callers may ignore the promise; the UI shows failures anyway.
  return answer;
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

/** resend retries a failed item. Its uploads are rechecked, because they may have expired. */
export function resend(id: string) {
  for (const s of outbox.value)
    if (s.id === id)
      replace({
        ...timed(s),
        refused: undefined,
        doubtful: false,
        left: serverNow(),
        parts: s.parts?.map((p) => ({ ...p, done: false })),
      });
  flush();
}

/**
 * discard removes an item in all tabs. If `done` is set, a tab that is awaiting the reply keeps the item,
 * so that it can get the reply by resending.
 */
export function discard(id: string, done = false) {
  drop(id);
  discarded.postMessage([id, done]);
}

const discarded = new BroadcastChannel('kith-discarded');
discarded.onmessage = ({ data: [id, done] }) => {
  if (!done || !answered.has(id)) drop(id);
};

function drop(id: string) {
  if (outbox.value.some((s) => s.id === id && s.parts)) void save(`blobs:${id}`, undefined);
  outbox.value = outbox.value.filter((s) => s.id !== id);
  void save(`outbox:${id}`, undefined);
}

/** The lanes currently sending. Each conversation has one lane, which sends its items in order. */
const lanes = new Set<unknown>();
export const laneOf = ({ request }: OutboxItem) => request.to_conversation_id ?? request.conversation_id;

/**
 * isProtective reports whether an item may restrict access, as a block or a privacy change does. Later
 * items in all lanes wait for it.
 */
export const isProtective = (s: OutboxItem) =>
  /^(Privacy|Modes)\.|\.(Remove|SetSharing|SignOut|Withdraw)$|^Assistants\.Revoke/.test(s.method);

/** The lanes of encrypted chats that cannot send. Their messages wait, but their other commands do not. */
const blocked = new Set<unknown>();
const isBlocked = (s: OutboxItem) => blocked.has(laneOf(s)) && /^Messages\.(Send|Edit)|^Reactions/.test(s.method);

/** How long a blocked lane waits if resumeBlocked is not called, in ms. */
const blockedRetry = 30_000;
let blockedTimer: ReturnType<typeof setTimeout> | undefined;

/** resumeBlocked retries the messages of all blocked lanes. */
export function resumeBlocked() {
  clearTimeout(blockedTimer);
  blockedTimer = undefined;
  blocked.clear();
  driveAll();
}

/** block holds back an item that was not sent, and reports whether it did. */
function block(item: OutboxItem): boolean {
  blocked.add(laneOf(item));
  blockedTimer ??= setTimeout(resumeBlocked, blockedRetry);
  replace({ ...item, held: true, left: undefined });
  return isBlocked(item);
}

/**
 * nextIn returns a lane's next sendable item. A forward also waits for earlier items in its source
 * conversation.
 */
function nextIn(lane: unknown): OutboxItem | undefined {
  const ready = outbox.value.filter((s) => !s.refused && !uploading(s) && !isBlocked(s));
  const next = ready.find((s) => laneOf(s) === lane);
  return next &&
    ready.find((s) => isProtective(s) || s.request.conversation_id === next.request.conversation_id) === next
    ? next
    : undefined;
}

/** flush starts pending uploads and sends queued items while connected. */
export function flush() {
  // This import can fail offline. Reconnecting calls flush again.
  if (outbox.value.some(uploading))
    import('../files/upload.ts').then(
      (m) => m.uploadAll(),
      () => {},
    );
  driveAll();
}

function driveAll() {
  for (const lane of new Set(outbox.value.map(laneOf))) void drive(lane);
}

/** How long a retry is safe, in ms: the server's 24-hour deduplication window, minus a 1-hour margin. */
const remembered = 23 * 3_600_000;

/**
 * harmless reports whether an item should be retried even after the deduplication window. This applies to
 * privacy and safety commands, unless repeating them could delete newer messages.
 */
function harmless({ method, request }: OutboxItem) {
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

/**
 * Items older than this, in ms, may have been sent by another tab. It must stay below the 1-hour margin in
 * `remembered`.
 */
const awake = 60_000;

/**
 * leftElsewhere returns when another tab first sent an item, or now if no tab has. If the item is gone
 * from storage, it returns the enqueue time as a lower bound.
 */
async function leftElsewhere({ id, at }: OutboxItem) {
  const [kept] = (await load<OutboxItem>(`outbox:${id}`)).values();
  return kept ? (kept.left ?? serverNow()) : serverNow(at);
}

async function drive(lane: unknown) {
  if (lanes.has(lane)) return;
  lanes.add(lane);
  for (let wait = 500; connected.value; ) {
    let next = nextIn(lane);
    if (!next) break;
    try {
      if (!next.left)
        replace(
          (next = {
            ...next,
            held: false,
            left: Date.now() - next.at < awake ? serverNow() : await leftElsewhere(next),
          }),
        );
      if (!outbox.value.includes(next)) continue; // Discarded during the await.
      const forgotten = serverNow() - next.left! > remembered;
      if (forgotten && next.method === 'Consents.Withdraw') warn(next); // A repeat could withdraw a newer consent.
      if (forgotten && !harmless(next)) {
        next = { ...next, doubtful: true };
        throw new ApiError('expired', t.mayBeSent);
      }
      const reply = await call(next.method, { ...next.request, request_id: next.id } as never);
      finish(next, reply);
      wait = 500;
    } catch (e) {
      const refused = e as ApiError;
      if (!refused.passing) markFailed(next, refused);
      else if (refused.code !== 'blocked' || !block(next))
        await new Promise((resolve) => setTimeout(resolve, (wait = Math.min(wait * 2, 30_000))));
    }
    driveAll(); // Other lanes may have been blocked on this item.
  }
  lanes.delete(lane);
}

function finish(sent: OutboxItem, reply: unknown) {
  answered.get(sent.id)?.(reply); // Resolve first, so that the caller resumes before the next render.
  answered.delete(sent.id);
  batch(() => {
    settled(sent, reply);
    discard(sent.id, !sent.parts); // Also stop tabs that are waiting for the upload lock.
  });
}

/**
 * markFailed handles a permanent error. Messages and polls stay in the outbox so that their text is not
 * lost; other items are dropped. A reply to a deleted message is resent without the quote.
 */
export function markFailed(sent: OutboxItem, refused: ApiError) {
  const content = withoutPreview(sent, refused);
  if (content) return replace({ ...sent, request: { ...sent.request, content } } as OutboxItem);
  if (makesMessage(sent) && refused.code === 'conflict') shortestAutoDelete(laneOf(sent)!).value = undefined; // The error tells the user that the timer changed.
  if (sent.method === 'Messages.Send' || sent.method === 'Polls.Create') {
    const { reply, ...request } = (sent as OutboxItem<'Messages.Send'>).request;
    if (reply && refused.code === 'not_found' && !uploading(sent)) return replace({ ...sent, request });
    replace({ ...sent, refused: refused.message });
  } else if (sent.method === 'Timers.Schedule' && !answered.has(sent.id)) {
    // No composer is waiting to restore the text, so keep it as a failed message.
    const { at: _, ...request } = (sent as OutboxItem<'Timers.Schedule'>).request;
    replace({ ...sent, method: 'Messages.Send', request, refused: refused.message });
  } else {
    drop(sent.id);
    if (sent.doubtful) warn(sent);
    else if (sent.method !== 'Files.Delete' || refused.code !== 'not_found') lastError.value = refused.message; // Deleting a missing file is not an error.
    if (refused.code === 'too_large')
      import('../premium/prompts.tsx').then((m) => m.offerHigherLimit(refused)).catch(() => {});
  }
  answered.get(sent.id)?.(undefined, refused);
  answered.delete(sent.id);
}

/**
 * withoutPreview returns an item's content without its link preview, if the preview may have caused the
 * error. For example, its image may have expired, or the chat may not allow images.
 */
function withoutPreview(sent: OutboxItem, { code, reason }: ApiError) {
  if (uploading(sent) || (reason !== 'upload_not_found' && !['denied', 'invalid', 'too_large'].includes(code))) return;
  const { text, post } = (sent as OutboxItem<'Messages.Send'>).request.content ?? {};
  if (text?.preview) return { text: { ...text, preview: undefined } };
  if (post?.link?.media) return { post: { ...post, link: { url: post.link.url } } };
}

/** replace updates and persists an item, unless it has been discarded. */
export function replace(next: OutboxItem) {
  if (!outbox.value.some((s) => s.id === next.id)) return;
  outbox.value = outbox.value.map((s) => (s.id === next.id ? next : s));
  void save(`outbox:${next.id}`, next);
}
