// Keeps the attachments of this device's messages. Each is downloaded when its message arrives, because the server
// deletes it after a while. Transfers run outside jobs, so that they do not delay messages.

import { sha256 } from '@noble/hashes/sha2.js';
import type { FileKey } from './api.ts';
import { chunkBytes } from './attachment-store.ts';
import type { Context } from './context.ts';
import { base64, type Bytes } from './crypto.ts';
import { EngineError, hasReason } from './errors.ts';
import { chatOf, downloadKey, fileKey, filesOf } from './history.ts';
import { backoff, hour, minute, second } from './jobs.ts';

/** rangeBytes is the size of one request, and the most that a cut download loses. */
export const rangeBytes = 4 * chunkBytes;

/** maxFileBytes limits a download, whatever size the sender claims. It matches maxCiphertextBytes. */
const maxFileBytes = 105 * 2 ** 20;

/** ciphertextLimit bounds a file's stored size. Padding adds at most 12%, and age adds a header and tags. */
const ciphertextLimit = ({ bytes }: FileKey) => Math.min(1.13 * bytes + 4096, maxFileBytes);

const retryDelay = { first: second, longest: 10 * minute };

/** fullRetryDelay is how long to wait for the user to free space outside this app. */
const fullRetryDelay = hour;

/** backfillKey marks a store in which every file has been queued. A store without it can hold messages whose files were never downloaded. */
const backfillKey = 'files-queued';

const damaged = () => new EngineError('invalid', 'decryption_failed');

async function requireKey(ctx: Context, ref: string): Promise<FileKey> {
  const key = await fileKey(ctx, ref);
  if (!key) throw new EngineError('not_found', 'file_unknown');
  return key;
}

/** keepFile checks and stores a file's ciphertext. It works inside and outside a job. See EngineApi.keepFile. */
export async function keepFile(ctx: Context, ref: string, ciphertext: Uint8Array | Blob): Promise<void> {
  const key = await requireKey(ctx, ref);
  if (await ctx.attachments.has(ref)) return;
  const bytes = ciphertext instanceof Blob ? new Uint8Array(await ciphertext.arrayBuffer()) : (ciphertext as Bytes);
  if (base64(new Uint8Array(await crypto.subtle.digest('SHA-256', bytes))) !== key.sha256) throw damaged();
  await write(ctx, ref, key, 0, bytes, true);
}

/** fetchFile downloads a file unless it is stored, and returns its key. Concurrent calls share one download. */
export async function fetchFile(ctx: Context, ref: string): Promise<FileKey> {
  const key = await requireKey(ctx, ref);
  if (await ctx.attachments.has(ref)) return key;
  const { active } = ctx.downloads;
  if (!active.has(ref)) {
    const running = download(ctx, ref, key).finally(() => active.delete(ref));
    active.set(ref, running);
  }
  await active.get(ref);
  return key;
}

/** download continues after the chunks that an earlier attempt has stored. */
async function download(ctx: Context, ref: string, key: FileKey) {
  if (key.bytes >= ctx.downloads.noRoomFor) throw new EngineError('too_large', 'storage_full');
  try {
    for (let offset = await ctx.attachments.partialSize(ref); !(await ctx.attachments.has(ref)); offset += rangeBytes) {
      const { data, size } = await ctx.fetchRange(ref, offset, offset + rangeBytes);
      if (size > ciphertextLimit(key) || data.length !== Math.min(rangeBytes, size - offset)) throw damaged();
      const isLast = offset + data.length === size;
      if (isLast && (await hashOf(ctx, ref, offset, data)) !== key.sha256) throw damaged();
      await write(ctx, ref, key, offset, data, isLast);
    }
  } catch (error) {
    if (isFinal(error) || hasReason(error, 'storage_full')) await ctx.attachments.deletePartial(ref);
    if (await ctx.attachments.has(ref)) return; // It has come from a backup meanwhile.
    throw error;
  }
}

/** hashOf hashes a file's stored chunks, followed by its last bytes. */
async function hashOf(ctx: Context, ref: string, stored: number, last: Uint8Array): Promise<string> {
  const hash = sha256.create();
  for (let at = 0; at < stored; at += chunkBytes) {
    const chunk = await ctx.attachments.readPartial(ref, at, at + chunkBytes);
    if (chunk) hash.update(chunk);
    else {
      await ctx.attachments.deletePartial(ref); // The user has freed space during the download.
      throw new EngineError('offline');
    }
  }
  return base64(hash.update(last).digest());
}

async function write(ctx: Context, ref: string, key: FileKey, offset: number, data: Uint8Array, isLast: boolean) {
  await ctx.attachments.writePartial(ref, offset, data, isLast).catch((error) => {
    if (hasReason(error, 'storage_full')) reportFull(ctx, key.bytes);
    throw error;
  });
  if (!(await fileKey(ctx, ref))) {
    await ctx.attachments.delete(ref); // Its message was deleted during the write.
    throw new EngineError('not_found', 'file_unknown');
  }
  if (!isLast) return;
  ctx.changes.files.push(ref);
  ctx.jobs.schedule('report', async () => {});
}

/** isFinal reports whether a download cannot succeed later. */
const isFinal = (error: unknown) =>
  ['file_expired', 'file_unknown', 'decryption_failed'].some((reason) => hasReason(error, reason));

/** reportFull stops the downloads of files that have at least `bytes`, until there may be room again. */
export function reportFull(ctx: Context, bytes: number) {
  ctx.downloads.noRoomFor = Math.min(bytes, ctx.downloads.noRoomFor);
  ctx.changes.device = true;
  ctx.jobs.schedule('report', async () => {});
  ctx.jobs.schedule('room', async () => assumeRoom(ctx), fullRetryDelay);
}

/** assumeRoom resumes the downloads that a full storage has stopped. */
export function assumeRoom(ctx: Context) {
  if (ctx.downloads.noRoomFor === Infinity) return;
  ctx.downloads.noRoomFor = Infinity;
  ctx.changes.device = true;
  ctx.scheduleFiles();
}

/** syncFiles is the job that deletes the files of deleted messages, and starts the pending downloads. */
export async function syncFiles(ctx: Context) {
  for await (const [key, ref] of ctx.store.scan<string>('purge')) {
    ctx.store.delete(key);
    if (await fileKey(ctx, ref)) continue;
    const wasStored = await ctx.attachments.has(ref);
    await ctx.attachments.delete(ref);
    if (wasStored) assumeRoom(ctx);
  }
  if (!(await ctx.store.get(backfillKey))) {
    for await (const [ref, file] of filesOf(ctx)) ctx.store.put(downloadKey(ref), { ref, chat: chatOf(file) });
    ctx.store.put(backfillKey, true);
  }
  ctx.downloads.isRequested = true;
  if (!ctx.downloads.isRunning) void downloadAll(ctx);
}

async function downloadAll(ctx: Context) {
  const { downloads } = ctx;
  downloads.isRunning = true;
  while (downloads.isRequested) {
    downloads.isRequested = false;
    const isDone = await downloadPending(ctx).catch(() => false); // The next job reports a broken database.
    if (!isDone) ctx.scheduleFiles(backoff(downloads.failures, retryDelay));
    downloads.failures = isDone ? 0 : downloads.failures + 1;
  }
  downloads.isRunning = false;
}

/** downloadPending tries each pending download once, one at a time. It returns false if some must be retried. */
async function downloadPending(ctx: Context): Promise<boolean> {
  let isDone = true;
  for await (const [key, { ref, chat }] of ctx.store.scan<{ ref: string; chat: number }>('download')) {
    if (ctx.chats.get(chat)?.isRequest) continue; // A stranger must not be able to fill the storage.
    if (!(await ctx.store.get(key))) continue; // The user has freed space during this pass.
    try {
      await fetchFile(ctx, ref);
    } catch (error) {
      if (hasReason(error, 'storage_full')) continue;
      if (hasReason(error, 'disconnected') || (error as EngineError).code === 'exhausted') return false;
      if (!isFinal(error)) {
        isDone = false;
        continue;
      }
    }
    await ctx.jobs.run(async () => ctx.store.delete(key));
  }
  return isDone;
}
