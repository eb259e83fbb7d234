// The file methods of KithClient. See docs/files.md.

import { signal } from '@preact/signals-core';
import type { KithClient } from './client.ts';
import { fileUrl, requestFile } from './download.ts';
import { checkEncrypted, encryptionRequired } from './encrypted-chats.ts';
import { isEncryptedFile } from './encrypted-refs.ts';
import { KithError } from './errors.ts';
import type { FileEncryption } from './hooks.ts';
import { noResponse } from './http.ts';
import type { Method, Reply, Request } from './methods.ts';
import type { EnqueueOptions, OutboxItem, PendingFile } from './outbox-item.ts';
import { platform } from './platform.ts';
import type { QueuedBlobs } from './queued-blobs.ts';
import { deleteFile, storeFile } from './queued-files.ts';
import { withRetries } from './retry.ts';
import type { Tabs } from './tabs.ts';
import { randomId } from './token.ts';
import type { FileSource, TransferOptions } from './tus.ts';
import type { Content, FilePlace, Media, SendRequest } from './types.ts';
import type { FileRules } from './uploads.ts';

/** The limit on the total size of the files in the outbox, which are copied to the storage. */
const maxQueuedBytes = 256 << 20;

/** FileOptions describe a file. */
export interface FileOptions {
  /** The default is the name of a File. */
  name?: string;
  /** The default is the type of a Blob. */
  mime?: string;
  /** Keeps metadata, such as a photo's location. The file can then be sent only as a document. */
  original?: boolean;
}

/** SendFileOptions configure KithClient.sendFile. */
export interface SendFileOptions extends FileOptions {
  /** Builds the message, such as `(media) => ({ image: { media } })`. The default is a document. */
  content?(media: Media): Content;
  /** The message to reply to. */
  reply?: SendRequest['reply'];
}

/** UploadOptions configure KithClient.upload. */
export interface UploadOptions extends FileOptions, TransferOptions {
  /** To resume after a restart, pass the same ID and file within a day. */
  requestId?: string;
}

/** DownloadOptions configure KithClient.download. */
export interface DownloadOptions {
  /** Selects an image's thumbnail, of 320 or 1280 pixels. */
  size?: 'small' | 'medium';
  signal?: AbortSignal;
}

function describe(file: Blob | Uint8Array, options: FileOptions) {
  const source: FileSource = 'size' in file ? file : { size: file.length, slice: (a, b) => file.subarray(a, b) };
  if (!source.size) throw new KithError('invalid', 'the file is empty');
  const { name = (file as File).name ?? 'file', mime = (file as Blob).type || 'application/octet-stream' } = options;
  return { source, name, mime, bytes: source.size };
}

const sizeOf = (item: OutboxItem) => item.parts?.[0]?.bytes ?? 0;

/** AddFile registers a file for upload, and returns the `media` to use for it in the request. */
export type AddFile = (file: Blob, name: string, mode?: PendingFile['mode']) => { ref: string; bytes: number };

/** UploadProgress is the state of an outbox item's upload. */
export interface UploadProgress {
  /** The bytes sent so far. */
  bytes?: number;
  /** Set while the upload waits for a connection or a retry. */
  waits?: boolean;
}

interface FilesOptions {
  blobs: QueuedBlobs;
  tabs: Tabs;
  closed: AbortSignal;
  loadRules(): Promise<FileRules> | undefined;
}

/** How long to wait after the code for uploads has failed to load, in ms. */
const loadRetryDelay = 5000;

const loadUploads = async () =>
  platform.uploads ?? import('./uploads.ts').catch((cause) => Promise.reject(noResponse(cause)));

export class Files {
  /** The running uploads of all tabs, by outbox item. */
  readonly progress = signal<ReadonlyMap<string, UploadProgress>>(new Map());
  readonly #kith: KithClient;
  readonly #options: FilesOptions;
  #uploader?: Promise<() => void>;
  /** The size of the files that are being copied, and have no outbox item yet. */
  #storingBytes = 0;

  constructor(kith: KithClient, options: FilesOptions) {
    this.#kith = kith;
    this.#options = options;
    const { core } = kith;
    core.hooks.upload = () => void this.#startUploads();
    options.tabs.on('progress', ({ id, progress }) => this.#setProgress(id, progress));
    let previous: OutboxItem[] = [];
    core.outbox.items.subscribe((items) => {
      for (const item of previous) {
        if (core.outbox.get(item.id)) continue;
        if (!options.blobs.release(item.id)) void deleteFile(core, item.id, sizeOf(item));
      }
      previous = items.filter((item) => item.parts);
    });
  }

  submit<M extends Method>(
    method: M,
    build: (add: AddFile) => Omit<Request<M>, 'request_id'>,
    options?: Omit<EnqueueOptions, 'id' | 'parts'>,
  ): Promise<Reply<M>> {
    const id = randomId();
    const parts: PendingFile[] = [];
    const files: Blob[] = [];
    const request = build((file, name, mode) => {
      const ref = `new-${randomId()}`;
      const mime = mode === 'document' || mode === 'original' ? '' : file.type.split(';')[0]!;
      parts.push({ as: ref, name, mime, bytes: file.size, mode });
      files.push(file);
      return { ref, bytes: file.size };
    });
    const { core, outbox } = this.#kith;
    if (method === 'Messages.Send' && core.encrypted.has((request as SendRequest).conversation_id))
      for (const part of parts) part.encrypt = true;
    void this.#options.blobs.put(id, files); // Before the item, which another tab may start to upload.
    const reply = outbox.submit(method, request, { ...options, id, parts });
    if (!core.outbox.get(id)) void this.#options.blobs.put(id, undefined); // The outbox is full.
    return reply;
  }

  async send(chat: number, file: Blob | Uint8Array, options: SendFileOptions): Promise<string> {
    const { core, outbox } = this.#kith;
    const { source, name, mime, bytes, secret, mediaError } = await this.#prepare(chat, file, options);
    if (outbox.items.peek().reduce((sum, item) => sum + sizeOf(item), this.#storingBytes + bytes) > maxQueuedBytes)
      throw new KithError('outbox_full', `the outbox is limited to ${maxQueuedBytes >> 20} MiB of files; use upload`);
    const id = randomId();
    const part: PendingFile = {
      as: `pending-${id}`,
      name,
      mime,
      bytes,
      secret,
      mode: options.original ? 'original' : undefined,
    };
    const media = { ref: part.as, mime, bytes: secret?.bytes ?? bytes };
    const content = options.content?.(media) ?? { file: { media, name } };
    if (mediaError && (content.image || content.video || content.voice || content.album)) throw mediaError;
    const request = { conversation_id: chat, content, ...(options.reply && { reply: options.reply }) };
    this.#storingBytes += bytes;
    try {
      await storeFile(core, id, source);
      return await outbox.enqueue('Messages.Send', request, { id, parts: [part], batch: String(chat) });
    } catch (error) {
      await deleteFile(core, id, bytes);
      throw error;
    } finally {
      this.#storingBytes -= bytes;
    }
  }

  async upload(file: Blob | Uint8Array, options: UploadOptions): Promise<string> {
    const upload = { requestId: randomId(), ...describe(file, options) };
    return withRetries(this.#kith.core, [this.#options.closed, options.signal], async (signal) =>
      (await loadUploads()).upload(this.#kith, upload, { ...options, signal }),
    );
  }

  async download(place: FilePlace, { size, signal }: DownloadOptions): Promise<Blob> {
    const kith = this.#kith;
    const inSecretChat = place.conversation_id! < 0; // Its ID must not reach the server.
    if (isEncryptedFile(place.ref) || inSecretChat) return this.#encryption().download(place.ref!, signal);
    const response = await requestFile(fileUrl(kith.url, place, size), kith, { signal, fetch: kith.options.fetch });
    return response.blob().catch((cause) => Promise.reject(noResponse(cause)));
  }

  async transfer(ref: string, source: FileSource, options: TransferOptions): Promise<void> {
    await (await loadUploads()).transfer(this.#kith, ref, source, options);
  }

  /** startUploads starts the pending uploads of the outbox. While offline, it leaves that to the next connection. */
  async #startUploads() {
    const { connection, outbox, timers } = this.#kith.core;
    if (!connection.connected.peek()) return;
    this.#uploader ??= this.#createUploader().catch(() => () => {
      if (this.#uploader) timers.after(loadRetryDelay, outbox.resume);
      this.#uploader = undefined;
    });
    (await this.#uploader)();
  }

  async #createUploader() {
    const { blobs, tabs, closed, loadRules } = this.#options;
    const [uploads, rules = {}] = await Promise.all([loadUploads(), loadRules()]);
    const onProgress = (id: string, progress: UploadProgress | undefined) => {
      this.#setProgress(id, progress);
      tabs.post('progress', { id, progress });
    };
    return uploads.createOutboxUploader({ kith: this.#kith, blobs, rules }, onProgress, closed);
  }

  /** prepare describes the bytes to store and upload. The browser's engine encrypts them first. */
  async #prepare(chat: number, file: Blob | Uint8Array, options: FileOptions) {
    const { core } = this.#kith;
    const plain = { ...describe(file, options), secret: undefined, mediaError: undefined };
    if (core.hooks.native) return plain;
    if (core.hooks.fileEncryption) await checkEncrypted(core, chat);
    if (!core.encrypted.has(chat)) return plain;
    const { encrypted, ...rest } = await this.#encryption().encrypt(
      new Blob([file as Blob], { type: plain.mime }),
      options.original,
    );
    return { ...plain, ...rest, source: encrypted, bytes: encrypted.size };
  }

  #encryption() {
    const { fileEncryption } = this.#kith.core.hooks;
    if (!fileEncryption) throw encryptionRequired();
    return fileEncryption as FileEncryption;
  }

  #setProgress(id: string, progress: UploadProgress | undefined) {
    const next = new Map(this.progress.peek());
    if (progress) next.set(id, { ...progress, bytes: progress.bytes ?? next.get(id)?.bytes });
    else next.delete(id);
    this.progress.value = next;
  }
}
