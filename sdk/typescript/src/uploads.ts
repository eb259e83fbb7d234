// The stages of an upload: converting a file, encrypting it, and transferring it. KithClient loads this module and
// the tus library with its first upload.

import { fromBase64 } from './base64.ts';
import type { KithClient } from './client.ts';
import type { Core } from './core.ts';
import { checkEncrypted, encryptionRequired } from './encrypted-chats.ts';
import { encryptedPrefix, isEncryptedFile } from './encrypted-refs.ts';
import { KithError } from './errors.ts';
import type { UploadOptions } from './files.ts';
import type { FileEncryption } from './hooks.ts';
import { noResponse } from './http.ts';
import { laneOf, type OutboxItem, type PendingFile } from './outbox-item.ts';
import type { QueuedBlobs } from './queued-blobs.ts';
import { chunkKey, chunkSize } from './queued-files.ts';
import * as tus from './tus.ts';
import { beginPart, createUploader, finishPart, restartOnReconnect, withPart, type UploadSteps } from './uploader.ts';

/** EncryptedPart is a file that is ready for an encrypted chat. */
export interface EncryptedPart {
  encrypted: Blob;
  secret: NonNullable<PendingFile['secret']>;
  /** Fields for the attachment in the message, such as an image's size, which the server cannot compute. */
  fields: { media: { mime?: string; bytes: number } };
}

/** FileRules prepare the files of `submitWithFiles`. */
export interface FileRules {
  /** Reports whether the server accepts the format of a part with the mode `image`. */
  isAcceptedImage?(image: Blob): Promise<boolean>;
  /** Returns a JPEG or PNG copy of an image that the server does not accept. The first attempt is 0. */
  convertImage?(image: Blob, attempt: number): Promise<Blob | null | undefined>;
  /** Removes a file's metadata and encrypts it. The default uses the encryption plugin. */
  encrypt?(file: Blob, part: PendingFile): Promise<EncryptedPart>;
  /** Called after the upload of an unencrypted file, for example to cache it under its ref. */
  onUploaded?(item: OutboxItem, part: PendingFile, file: Blob): void;
  /** Returns the message for an upload that has failed for good. */
  errorMessage?(error: KithError): string | undefined;
}

interface Uploads {
  kith: KithClient;
  blobs: QueuedBlobs;
  rules: FileRules;
}

/** The reasons for which the server may accept a converted copy of an image. */
const convertibleReasons = ['invalid_image', 'too_many_pixels'];

/** Upload is the state that the attempts of one `KithClient.upload` share. */
interface Upload {
  source: tus.FileSource;
  name: string;
  mime: string;
  bytes: number;
  /** Applies unless the options have one. */
  requestId: string;
  ref?: string;
}

/** upload begins or resumes an upload, and returns its ref. */
export async function upload(kith: KithClient, state: Upload, options: UploadOptions): Promise<string> {
  const { source, name, mime, bytes } = state;
  const { requestId = state.requestId, original, signal, onProgress } = options;
  state.ref ??= (await kith.call('Files.Begin', { name, mime, bytes, original, request_id: requestId })).ref!;
  await transfer(kith, state.ref, source, { signal, onProgress });
  return state.ref;
}

/** transfer resumes the upload of a ref from the server's offset, and again whenever the socket is replaced. */
export async function transfer(kith: KithClient, ref: string, file: tus.FileSource, options: tus.TransferOptions) {
  await restartOnReconnect(kith.core, options, (attempt) => transferOnce(kith, ref, file, attempt));
}

function transferOnce(kith: KithClient, ref: string, file: tus.FileSource, options: tus.TransferOptions) {
  const path = isEncryptedFile(ref) ? `encrypted-uploads/${ref.slice(encryptedPrefix.length)}` : `uploads/${ref}`;
  return tus.transfer(`${kith.url}/v1/${path}`, kith, file, options);
}

/** createOutboxUploader returns a function that starts the pending uploads of the outbox. */
export function createOutboxUploader(
  uploads: Uploads,
  onProgress: UploadSteps['onProgress'],
  closed: AbortSignal,
): () => void {
  const { kith, rules } = uploads;
  const { storage, outbox, toError } = kith.core;
  const steps: UploadSteps = {
    async reload(id) {
      const stored = (await storage.read(`outbox:${id}`)).get(`outbox:${id}`) as OutboxItem | undefined;
      if (stored) await outbox.replace(stored);
      else if (!kith.options.isStorageOptional) await outbox.remove(id); // Another tab has sent or discarded it.
    },
    async step(item, index, options) {
      try {
        await untilPaused(kith.core, options.signal, (signal) => step(uploads, item, index, { ...options, signal }));
      } catch (thrown) {
        const error = thrown as KithError;
        if (error.retryable || options.signal.aborted) throw error;
        if (convertibleReasons.includes(error.reason ?? '') && (await convert(uploads, item, index))) return;
        error.message = rules.errorMessage?.(error) ?? (await toError({ ...error, detail: error.message })).message;
        throw error;
      }
    },
    onProgress,
  };
  return createUploader(kith.core, steps, closed);
}

/** untilPaused interrupts an upload when the client disconnects in the background. It resumes later. */
async function untilPaused(core: Core, canceled: AbortSignal, run: (signal: AbortSignal) => Promise<unknown>) {
  const interrupted = new AbortController();
  const interrupt = () => interrupted.abort();
  canceled.addEventListener('abort', interrupt);
  const unsubscribe = core.connection.paused.subscribe((paused) => paused && interrupt());
  try {
    await run(interrupted.signal);
  } catch (error) {
    throw interrupted.signal.aborted ? noResponse(error) : error;
  } finally {
    unsubscribe();
    canceled.removeEventListener('abort', interrupt);
  }
}

/** step runs the next stage of a part. */
async function step(uploads: Uploads, item: OutboxItem, index: number, options: tus.TransferOptions) {
  const { kith, rules } = uploads;
  const { core } = kith;
  const part = item.parts![index]!;
  // The chat may have become encrypted while the client was offline, so sync first.
  if (kith.status.peek() !== 'online') throw noResponse();
  const { source, blob } = await open(uploads, item, index);
  if (core.hooks.native) {
    if (await core.hooks.native.upload(item, index, source, options)) return;
  } else if (part.secret) return encryptionOf(core).step(item, index, source, options);
  else if (part.encrypt || (item.method === 'Messages.Send' && (await checkEncrypted(core, laneOf(item)!)))) {
    if (!blob) throw encryptionRequired();
    return encrypt(uploads, item, index, blob);
  }
  const isRefused = blob && part.mode === 'image' && (await rules.isAcceptedImage?.(blob)) === false;
  if (isRefused && (await convert(uploads, item, index))) return;
  if (!part.ref) return beginPart(core, item, index);
  await transferOnce(kith, part.ref, source, options);
  if (blob) rules.onUploaded?.(item, part, blob);
  finishPart(core, item, index);
}

/** open returns a part's bytes. It throws if they are missing, or if the file has changed on disk since it was picked. */
async function open({ kith, blobs }: Uploads, item: OutboxItem, index: number) {
  const blob = await blobs.toUpload(item, index);
  const firstByte = blob && (await new Response(blob.slice(0, 1)).arrayBuffer().catch(() => undefined));
  if (blob && firstByte) return { source: blob, blob };
  if ((await kith.core.storage.read(`file:${item.id}`)).size)
    return { source: openFile(kith.core, item.id, item.parts![index]!.bytes) };
  throw new KithError('storage', 'cannot read the file');
}

/** openFile returns a file that storeFile has stored. */
const openFile = ({ storage }: Core, id: string, size: number): tus.FileSource => ({
  size,
  async slice(start) {
    const [text = ''] = (await storage.read(chunkKey(id, Math.floor(start / chunkSize)))).values();
    return fromBase64(text as string).subarray(start % chunkSize);
  },
});

function encryptionOf({ hooks }: Core) {
  if (!hooks.fileEncryption) throw encryptionRequired();
  return hooks.fileEncryption as FileEncryption;
}

async function encryptWithPlugin(core: Core, file: Blob, { mode }: PendingFile): Promise<EncryptedPart> {
  const { encrypted, secret, mime, mediaError } = await encryptionOf(core).encrypt(file, mode === 'original');
  if (mediaError && mode !== 'document' && mode !== 'original') throw mediaError;
  return { encrypted, secret, fields: { media: { mime, bytes: secret.bytes } } };
}

/** encrypt stores the ciphertext of a part, so that a resumed upload sends the same bytes. */
async function encrypt({ kith, blobs, rules }: Uploads, item: OutboxItem, index: number, file: Blob) {
  const part = item.parts![index]!;
  const { encrypted, secret, fields } = await (rules.encrypt?.(file, part) ?? encryptWithPlugin(kith.core, file, part));
  await putCopy(kith.core, blobs, item, index, encrypted);
  const request = JSON.parse(JSON.stringify(item.request), (_, value) =>
    value?.media?.ref === part.as ? { ...value, ...fields, media: { ...fields.media, ref: part.as } } : value,
  );
  const change = { secret, bytes: encrypted.size, conversions: 1, ref: undefined };
  void kith.core.outbox.replace(withPart({ ...item, request }, index, change));
}

/** convert replaces an image with a copy that the server should accept. It returns false if it cannot. */
async function convert({ kith, blobs, rules }: Uploads, item: OutboxItem, index: number): Promise<boolean> {
  const { mode, name, conversions = 0, round = 0 } = item.parts![index]!;
  const picked = mode === 'image' && (await blobs.get(item.id))?.[index];
  const copy = picked && (await rules.convertImage?.(picked, conversions));
  if (!copy) return false;
  await putCopy(kith.core, blobs, item, index, copy);
  const change = {
    name: name.replace(/(\.\w+)?$/, copy.type === 'image/png' ? '.png' : '.jpg'),
    mime: copy.type,
    bytes: copy.size,
    ref: undefined,
    round: round + 1,
    conversions: conversions + 1,
  };
  void kith.core.outbox.replace(withPart(item, index, change));
  return true;
}

/** putCopy stores the converted copy of a part, unless the item has been discarded. */
async function putCopy(core: Core, blobs: QueuedBlobs, item: OutboxItem, index: number, copy: Blob): Promise<void> {
  const { id, parts = [] } = item;
  const files = [...((await blobs.get(id)) ?? [])];
  files[parts.length + index] = copy;
  if (core.outbox.get(id)) await blobs.put(id, files);
}
