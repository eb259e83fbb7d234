// Resumable uploads with the tus protocol. See docs/files.md.

import { Upload, type DetailedError } from 'tus-js-client';
import { fromProblem, KithError } from './errors.ts';
import { noResponse, withToken } from './http.ts';
import type { Auth } from './token.ts';

/** Bytes per request. This limits the progress lost when a connection to a buffering proxy drops. */
const chunkSize = 8 << 20;
/** A request is aborted after this many ms without progress, because connections can drop silently. */
const stallTimeout = 45_000;
/** Retryable HTTP statuses below 500. Status 0 means no response. */
const retryableStatuses = [0, 408, 409, 423, 429, 460];

/** FileSource is a file's content. A Blob is a FileSource. `slice` may return fewer bytes than requested. */
export interface FileSource {
  size: number;
  slice(start: number, end: number): Blob | Uint8Array | Promise<Uint8Array>;
}

/** TransferOptions configure one attempt of an upload. */
export interface TransferOptions {
  signal?: AbortSignal;
  /** Receives the number of bytes sent, and whether the server has acknowledged them. */
  onProgress?(bytes: number, acknowledged?: boolean): void;
}

/**
 * transfer resumes the upload at `url` from the server's offset. It fails with `offline` if it can be retried, and
 * with `not_found` if the upload has expired.
 */
export const transfer = (url: string, auth: Auth, file: FileSource, options: TransferOptions = {}): Promise<void> =>
  withToken(auth, (token) => attempt(url, token, file, options)).catch((error: KithError) => {
    throw error.code === 'unauthorized' ? noResponse(error) : error; // The upload waits for a valid token.
  });

function attempt(uploadUrl: string, token: string, file: FileSource, { signal, onProgress }: TransferOptions) {
  let timer: ReturnType<typeof setTimeout>;
  let abort: () => void;
  return new Promise<void>((resolve, reject) => {
    const resetTimer = () => {
      clearTimeout(timer);
      timer = setTimeout(abort, stallTimeout);
    };
    // `endpoint` is omitted, because with it the client would start over after any rejection.
    const upload = new Upload(file as Blob, {
      uploadUrl,
      chunkSize,
      headers: { Authorization: `Bearer ${token}` },
      retryDelays: null,
      storeFingerprintForResuming: false,
      fingerprint: async () => uploadUrl,
      fileReader: { openFile: async () => ({ size: file.size, slice: (a, b) => readChunk(file, a, b), close() {} }) },
      onBeforeRequest() {
        if (signal?.aborted) throw noResponse(); // The library misses an abort while it reads a chunk.
        resetTimer();
      },
      onProgress(bytes) {
        resetTimer();
        onProgress?.(bytes);
      },
      onChunkComplete: (_, accepted) => onProgress?.(accepted, true),
      onSuccess: () => resolve(),
      onError(error) {
        reject(toKithError(error as DetailedError));
        abort(); // The server can respond before the request has ended.
      },
    });
    abort = () => {
      void upload.abort();
      reject(noResponse());
    };
    signal?.addEventListener('abort', abort);
    upload.start();
  }).finally(() => {
    clearTimeout(timer);
    signal?.removeEventListener('abort', abort);
  });
}

/** readChunk returns a request body with the `size` that the library needs. In Node, it cannot send a Blob. */
async function readChunk(file: FileSource, start: number, end: number) {
  try {
    let chunk = await file.slice(start, end);
    if ('size' in chunk && !globalThis.XMLHttpRequest) chunk = new Uint8Array(await chunk.arrayBuffer());
    const value = 'size' in chunk ? chunk : Object.assign(chunk, { size: chunk.length });
    if (!value.size) throw new Error('unexpected end of file');
    return { value, done: start + value.size >= file.size };
  } catch (cause) {
    throw new KithError('storage', 'cannot read the file', { cause });
  }
}

function toKithError({ originalResponse: response, causingError }: DetailedError): KithError {
  if (causingError instanceof KithError) return causingError;
  const status = response?.getStatus() ?? 0;
  if (status >= 500 || retryableStatuses.includes(status)) return noResponse(causingError);
  if (status === 401) return new KithError('unauthorized', 'the token was rejected');
  if (status === 404 || status === 410) return new KithError('not_found', 'the upload has expired');
  try {
    return fromProblem(JSON.parse(response!.getBody()));
  } catch {
    // A proxy's error page and the response to a HEAD request have no JSON body.
    const details = { reason: 'upload_rejected', params: { status: String(status) } };
    return new KithError('invalid', `the upload was rejected with HTTP status ${status}`, details);
  }
}
