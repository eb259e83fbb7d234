// Passes the files of messages to the native engine, and reads them from it.

import { toBase64 } from '../base64.ts';
import type { Core } from '../core.ts';
import { KithError } from '../errors.ts';
import type { NativeHooks } from '../hooks.ts';
import { noResponse } from '../http.ts';
import { laneOf, type OutboxItem } from '../outbox-item.ts';
import { readBytes } from '../queued-files.ts';
import type { FileSource, TransferOptions } from '../tus.ts';
import type { Media, SendRequest } from '../types.ts';
import { withPart } from '../uploader.ts';
import type { Runtime } from './runtime.ts';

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

export function createAttachments({ outbox }: Core, ask: Ask, toBlob: Runtime['toBlob']) {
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
    const data = new Uint8Array(Math.max(0, Math.min(size, file.size - offset)));
    for (let filled = 0; filled < data.length;) {
      const part = (await readBytes(file, offset + filled)).subarray(0, data.length - filled);
      if (!part.length) throw new KithError('storage', 'cannot read the file');
      data.set(part, filled);
      filled += part.length;
    }
    return toBase64(data);
  }

  async function download(ref: string, signal?: AbortSignal): Promise<Blob> {
    const chunks: string[] = [];
    for (let offset = 0; ;) {
      const part = await orAbort(ask('Engine.ReadFile', { ref, offset }), signal);
      const { data = '', bytes = 0 } = part as { data?: string; bytes?: number };
      chunks.push(data);
      offset += decodedLength(data);
      if (offset >= bytes) return toBlob(chunks);
      if (!data) throw new KithError('storage', 'the file is incomplete');
    }
  }

  return { upload, reportProgress, readSource, download };
}

const decodedLength = (base64: string) => Math.floor((base64.replace(/=?=$/, '').length * 3) / 4);
