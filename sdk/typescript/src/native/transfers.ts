// Uploads and downloads the native engine's files, which are ciphertext.

import { fromBase64, toBase64 } from '../base64.ts';
import type { KithClient } from '../client.ts';
import { KithError } from '../errors.ts';
import { noResponse, responseError, withToken } from '../http.ts';
import { waitToRetry } from '../retry.ts';
import * as tus from '../tus.ts';
import { restartOnReconnect } from '../uploader.ts';
import type { Transfer } from './exchange.ts';
import type { FileDirectory } from './runtime.ts';

/** Bytes per request. React Native's fetch cannot stream a response. */
const chunkSize = 1 << 20;
/** How long one request of a download may take, in ms, because connections can drop silently. */
const rangeTimeout = 120_000;
/** How often a transfer may fail without progress before the engine is told. */
const maxFailures = 3;

type Attempt = Required<tus.TransferOptions>;

/** runTransfer carries out a transfer, and resumes it after brief network failures. */
export async function runTransfer(
  kith: KithClient,
  transfer: Transfer,
  files: FileDirectory,
  { signal, onProgress }: Attempt,
): Promise<void> {
  const { core } = kith;
  const move = transfer.upload ? upload : download;
  let failures = 0;
  const options = {
    signal,
    onProgress(bytes: number, acknowledged?: boolean) {
      if (acknowledged) failures = 0;
      onProgress(bytes, acknowledged);
    },
  };
  for (;;) {
    if (signal.aborted || core.connection.paused.peek()) throw noResponse();
    try {
      await restartOnReconnect(core, options, (attempt) => move(kith, transfer, files, attempt));
      return;
    } catch (error) {
      if ((error as KithError).code !== 'offline' || failures === maxFailures) throw error;
      await waitToRetry(core, failures++, signal);
    }
  }
}

async function upload(kith: KithClient, { name, path }: Transfer, files: FileDirectory, attempt: Attempt) {
  const source: tus.FileSource = {
    size: await files.size(name),
    slice: async (start, end) => fromBase64(await files.read(name, start, Math.min(end - start, chunkSize))),
  };
  await tus.transfer(kith.url + path, kith, source, attempt);
}

async function download(kith: KithClient, transfer: Transfer, files: FileDirectory, attempt: Attempt) {
  const { name, max_bytes: limit } = transfer;
  for (let offset = await files.size(name); ;) {
    const { bytes, total } = await withDeadline(attempt.signal, (signal) => fetchRange(kith, transfer, offset, signal));
    offset += bytes.length;
    requireFits(offset, limit);
    await files.append(name, toBase64(bytes));
    if (offset >= total) return;
    if (!bytes.length) throw noResponse();
    attempt.onProgress(offset, true);
  }
}

/** fetchRange returns the bytes of a file that follow `offset`, and its size. */
async function fetchRange(kith: KithClient, { path, max_bytes: limit }: Transfer, offset: number, signal: AbortSignal) {
  const response = await requestRange(kith, path, offset, signal);
  if (!response) return { bytes: new Uint8Array(), total: offset };
  const { headers, status } = response;
  requireFits(Number(headers.get('Content-Length')), limit);
  const body = await response.arrayBuffer().catch((cause) => Promise.reject(noResponse(cause)));
  const bytes = new Uint8Array(body);
  if (status !== 206) return { bytes: bytes.subarray(offset), total: bytes.length }; // A proxy may ignore the range.
  return { bytes, total: Number(headers.get('Content-Range')?.split('/')[1]) };
}

async function withDeadline<T>(canceled: AbortSignal, run: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const deadline = new AbortController();
  const abort = () => deadline.abort();
  canceled.addEventListener('abort', abort);
  if (canceled.aborted) abort();
  const timer = setTimeout(abort, rangeTimeout);
  try {
    return await run(deadline.signal);
  } finally {
    clearTimeout(timer);
    canceled.removeEventListener('abort', abort);
    abort(); // Releases a body that was not read.
  }
}

function requireFits(size: number, limit = 0) {
  if (limit && size > limit) throw new KithError('too_large', 'the file is larger than its message says');
}

/** requestRange returns undefined if the file ends before `offset`. */
function requestRange(kith: KithClient, path: string, offset: number, signal: AbortSignal) {
  const { fetch: send = fetch } = kith.options;
  return withToken(kith, async (token) => {
    const headers = { Authorization: `Bearer ${token}`, Range: `bytes=${offset}-${offset + chunkSize - 1}` };
    const response = await send(kith.url + path, { headers, signal, cache: 'no-store' }).catch((cause) =>
      Promise.reject(noResponse(cause)),
    );
    if (response.ok) return response;
    if (response.status !== 416) throw await responseError(response);
  });
}
