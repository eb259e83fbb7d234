// Passes the files of messages to the native engine, and reads them from it.

import { fromBase64, toBase64 } from '../base64.ts';
import type { Core } from '../core.ts';
import type { ReadableFile } from '../encryption/common.ts';
import { KithError } from '../errors.ts';
import type { NativeHooks } from '../hooks.ts';
import { noResponse } from '../http.ts';
import { laneOf, type OutboxItem } from '../outbox-item.ts';
import { readBytes } from '../queued-files.ts';
import type { FileSource, TransferOptions } from '../tus.ts';
import type { Media, SendRequest } from '../types.ts';
import { withPart } from '../uploader.ts';

/** The limit of Engine.ReadFile, in bytes. */
const maxReadSize = 1 << 20;

/** Ask returns the engine's response, or undefined if the request has nothing to hide. */
export type Ask = (method: string, request: object) => Promise<unknown>;

interface Upload {
  file: FileSource;
  response: Promise<unknown>;
  onProgress?: TransferOptions['onProgress'];
}

/** orAbort rejects once the signal aborts. The engine's work goes on. */
function orAbort<T>(work: Promise<T>, signal?: AbortSignal): Promise<T> {
  let abort: () => void;
  return new Promise<T>((resolve, reject) => {
    abort = () => reject(noResponse());
    signal?.addEventListener('abort', abort);
    if (signal?.aborted) abort();
    work.then(resolve, reject);
  }).finally(() => signal?.removeEventListener('abort', abort));
}

function isDocument({ request, parts }: OutboxItem, index: number): boolean {
  const { as, mode } = parts![index]!;
  return mode === 'document' || (request as SendRequest).content?.file?.media?.ref === as;
}

/** withUploaded returns an item whose part is done, and whose request names the uploaded file. */
function withUploaded(item: OutboxItem, index: number, { ref, mime, bytes }: Media): OutboxItem {
  const { as } = item.parts![index]!;
  const request = JSON.parse(JSON.stringify(item.request), (_, value) =>
    value?.ref === as ? { ...value, ref, mime, bytes } : value,
  );
  return withPart({ ...item, request }, index, { as: ref, ref, done: true });
}

export function createUploads({ outbox }: Core, ask: Ask) {
  /** The unanswered requests of Engine.Upload, by their ID, which is also their source. */
  const uploads = new Map<string, Upload>();

  function beginUpload(id: string, item: OutboxItem, index: number, file: FileSource): Upload {
    const { mime, mode } = item.parts![index]!;
    const response = ask('Engine.Upload', {
      conversation_id: laneOf(item),
      request_id: id,
      source: id,
      bytes: file.size,
      mime,
      media: !isDocument(item, index),
      original: mode === 'original',
    });
    const begun = { file, response: response.finally(() => uploads.delete(id)) };
    uploads.set(id, begun);
    return begun;
  }

  const upload: NativeHooks['upload'] = async (item, index, file, { signal, onProgress }) => {
    if (item.method !== 'Messages.Send' && item.method !== 'Messages.Edit') return false;
    const id = index ? `${item.id}-${index}` : item.id;
    const running = uploads.get(id) ?? beginUpload(id, item, index, file);
    running.onProgress = onProgress;
    const media = (await orAbort(running.response, signal)) as Media | undefined;
    if (media) void outbox.replace(withUploaded(item, index, media));
    return Boolean(media);
  };

  /** reportProgress reports only while one file is being uploaded, because a transfer does not name its request. */
  function reportProgress(bytes: number, acknowledged?: boolean) {
    const [only, other] = uploads.values();
    if (only && !other) only.onProgress?.(Math.min(bytes, only.file.size), acknowledged);
  }

  async function readSource(name: string, offset: number, size: number): Promise<string> {
    const file = uploads.get(name)?.file;
    if (!file) throw new KithError('storage', 'cannot read the file');
    return toBase64(await readRange(offset, Math.min(offset + size, file.size), (at) => readBytes(file, at)));
  }

  return { upload, reportProgress, readSource };
}

/** openFile downloads a file unless the device has it, and opens it for reading by range. */
export async function openFile(ask: Ask, ref: string, signal?: AbortSignal): Promise<ReadableFile> {
  const readPart = async (offset: number, size: number) =>
    (await orAbort(ask('Engine.ReadFile', { ref, offset, size }), signal)) as { data?: string; bytes?: number };
  const { bytes: size = 0 } = await readPart(0, 1);
  return {
    size,
    read: (start, end) =>
      readRange(start, Math.min(end, size), async (offset, length) => {
        const { data = '' } = await readPart(offset, Math.min(length, maxReadSize));
        return fromBase64(data);
      }),
  };
}

export async function download(ask: Ask, ref: string, signal?: AbortSignal): Promise<Blob> {
  const { size, read } = await openFile(ask, ref, signal);
  const bytes = await read(0, size);
  try {
    return new Blob([bytes]);
  } catch (cause) {
    throw new KithError('invalid', "React Native's Blob cannot hold a decrypted file; use openFile", { cause });
  }
}

/** readRange joins the parts that `read` returns, which can have any length. */
async function readRange(start: number, end: number, read: (offset: number, size: number) => Promise<Uint8Array>) {
  const bytes = new Uint8Array(Math.max(0, end - start));
  for (let filled = 0; filled < bytes.length;) {
    const missing = bytes.length - filled;
    const part = (await read(start + filled, missing)).subarray(0, missing);
    if (!part.length) throw new KithError('storage', 'cannot read the file');
    bytes.set(part, filled);
    filled += part.length;
  }
  return bytes;
}
