// Uploads the files of outbox items using tus. Upload state is saved in the outbox, so an upload can
// resume after a reload or in another tab.

import { effect } from '@preact/signals';
import { Upload, type DetailedError } from 'tus-js-client';
import { canRefreshToken, httpCall } from '../api/http.ts';
import { call, connected, toApiError, ApiError } from '../api/socket.ts';
import { randomId, session } from '../api/session.ts';
import { engine } from '../encryption/state.ts';
import { load } from '../store/persist.ts';
import { flush, outbox, markFailed, replace, uploading, type PendingFile, type OutboxItem } from '../store/outbox.ts';
import { cacheFile } from './cache.ts';
import { encryptedPrefix, isEncryptedFile } from './content.ts';
import { convertImage, hasServerFormat } from './convert.ts';
import { freshToken, retryDelay } from './fetch.ts';
import { blobsOf, blobToUpload, reportProgress, saveConverted } from './send.ts';
import { strings } from './strings.ts';

/**
 * Maximum concurrent uploads. Browsers allow 6 HTTP/1.1 connections per server, and downloads need the
 * rest.
 */
const atOnce = 3;
/** Bytes per request. This limits the progress lost when a connection to a buffering proxy drops. */
const chunkSize = 8 << 20;
/** Abort a request after this many ms without progress, because connections can drop silently. */
const stalled = 45_000;

const running = new Set<string | undefined>(); // IDs of the batches being uploaded.

/** uploadAll starts uploading the first pending item of each batch. */
export function uploadAll() {
  for (const { id, batch = id } of outbox.value.filter((s) => uploading(s) && !s.refused)) {
    if (running.has(batch) || running.size === atOnce) continue;
    running.add(batch);
    // Web Locks are unavailable on plain HTTP. Two tabs may then race on one upload, which the server
    // handles safely.
    void (navigator.locks?.request(`kith-upload ${id}`, () => uploadParts(id)) ?? uploadParts(id)).finally(() => {
      running.delete(batch);
      flush();
    });
  }
}

async function uploadParts(id: string) {
  const stored = (await load<OutboxItem>(`outbox:${id}`)).get(`outbox:${id}`);
  if (stored) replace(stored); // Resume from the progress saved by the previous lock holder.
  const now = () => outbox.peek().find((s) => s.id === id);
  const givenUp = new AbortController();
  const stop = effect(() => {
    if (!outbox.value.some((s) => s.id === id)) givenUp.abort();
  });
  for (let failures = 0, s = now(); s && uploading(s) && !s.refused; s = now()) {
    const i = s.parts!.findIndex((p) => !p.done);
    const before = s.parts!.slice(0, i).reduce((sum, p) => sum + p.bytes, 0);
    try {
      const blob = await readable(await blobToUpload(s, i));
      await (s.parts![i]!.encrypt ? encryptedStep : step)(s, i, blob, givenUp.signal, (sent, acknowledged) => {
        if (acknowledged) failures = 0;
        reportProgress(id, { bytes: before + sent });
      });
    } catch (error) {
      const no = error as ApiError;
      if (!now()) break;
      if ((no.reason === 'invalid_image' || no.reason === 'too_many_pixels') && (await convertPart(s, i))) continue;
      if (no.code === 'not_found' && failures++ < maxRounds)
        change(s, i, { ref: undefined, round: (s.parts![i]!.round ?? 0) + 1 });
      else if (!no.passing) markFailed(s, no);
      else {
        reportProgress(id, { waits: true });
        await rest(retryDelay(failures++), givenUp.signal);
      }
    }
  }
  stop();
  reportProgress(id, undefined);
}

/** Maximum number of times that an expired upload is restarted. */
const maxRounds = 10;

/** readable returns the blob, or throws if it is missing or the file changed on disk after it was picked. */
async function readable(blob?: Blob): Promise<Blob> {
  if (
    await blob
      ?.slice(0, 1)
      .arrayBuffer()
      .catch(() => undefined)
  )
    return blob!;
  throw new ApiError('invalid', strings.lost);
}

type ProgressCallback = (sent: number, acknowledged?: boolean) => void;

/** step runs the next stage for part i: converting it, creating its upload, or transferring its bytes. */
async function step(s: OutboxItem, i: number, blob: Blob, signal: AbortSignal, moved: ProgressCallback) {
  const { as, ref, name, mime, bytes, mode, round = 0 } = s.parts![i]!;
  const original = mode === 'original';
  if (mode === 'image' && !(await hasServerFormat(blob)) && (await convertPart(s, i))) return;
  if (!ref)
    return change(s, i, {
      ref: (await call('Files.Begin', { request_id: `${s.id} ${i} ${round}`, name, mime, bytes, original })).ref,
    });
  await transfer(ref, blob, signal, moved);
  const { content } = (s as OutboxItem<'Messages.Send'>).request;
  if (!content?.file && !mime.startsWith('video/') && !content?.image?.once) cacheFile({ ref }, '', blob); // Avoids downloading our own upload.
  change({ ...s, request: JSON.parse(JSON.stringify(s.request).replace(as, ref)) }, i, { as: ref, done: true });
}

/** uploadFile uploads a file without the outbox, and returns its ref. It does not retry. */
export async function uploadFile(file: Blob, name: string): Promise<string> {
  const { ref = '' } = await call('Files.Begin', { request_id: randomId(), name, mime: file.type, bytes: file.size });
  await transfer(ref, file, new AbortController().signal, () => {});
  return ref;
}

/** encryptedStep is like step, for an encrypted chat. The server learns only the size of the ciphertext. */
async function encryptedStep(s: OutboxItem, i: number, blob: Blob, signal: AbortSignal, moved: ProgressCallback) {
  const { as, ref, secret, bytes } = s.parts![i]!;
  if (!secret) return encryptInOutbox(s, i, blob);
  if (!ref) {
    const { id, delete_token } = await httpCall('EncryptedFiles.Begin', { bytes });
    return change(s, i, { ref: encryptedPrefix + id, secret: { ...secret, delete_token } });
  }
  await transfer(ref, blob, signal, moved);
  await engine.registerFile(ref, secret);
  change({ ...s, request: JSON.parse(JSON.stringify(s.request).replace(as, ref)) }, i, { as: ref, done: true });
}

/** encryptInOutbox stores the ciphertext of part i, so that a resumed upload sends the same bytes. */
async function encryptInOutbox(s: OutboxItem, i: number, picked: Blob) {
  const part = s.parts![i]!;
  const { encryptPart } = await import('./encrypted.ts').catch(() => Promise.reject(new ApiError('lost', '')));
  const { encrypted, secret, fields } = await encryptPart(picked, part);
  await saveConverted(s, i, encrypted);
  const request = JSON.parse(JSON.stringify(s.request), (_, value) =>
    value?.media?.ref === part.as ? { ...value, ...fields, media: { ...fields.media, ref: part.as } } : value,
  );
  change({ ...s, request }, i, { secret, bytes: encrypted.size, conversions: 1 });
}

/** convertPart replaces an image with a copy that the server should accept. It returns false if it cannot. */
async function convertPart(s: OutboxItem, i: number): Promise<boolean> {
  const { mode, name, conversions = 0, round = 0 } = s.parts![i]!;
  const picked = mode === 'image' && (await blobsOf(s.id))?.[i];
  const copy = picked && (await convertImage(picked, conversions));
  if (!copy) return false;
  await saveConverted(s, i, copy);
  change(s, i, {
    name: name.replace(/(\.\w+)?$/, copy.type === 'image/png' ? '.png' : '.jpg'),
    mime: copy.type,
    bytes: copy.size,
    ref: undefined,
    round: round + 1,
    conversions: conversions + 1,
  });
  return true;
}

const change = (s: OutboxItem, i: number, how: Partial<PendingFile>) =>
  replace({ ...s, parts: s.parts!.with(i, { ...s.parts![i]!, ...how }) });

/**
 * transfer resumes an upload from the server's offset. The tus `endpoint` option is omitted, because with
 * it the client would start over after any rejection, even an expired token.
 */
export function transfer(ref: string, blob: Blob, signal: AbortSignal, moved: ProgressCallback): Promise<void> {
  const ended = new AbortController();
  let timer = 0;
  return new Promise<void>((resolve, reject) => {
    const end = () => {
      void upload.abort();
      reject(new ApiError('lost', ''));
    };
    const watch = () => {
      clearTimeout(timer);
      timer = self.setTimeout(end, stalled);
    };
    const upload = new Upload(blob, {
      uploadUrl: `${location.origin}/v1/${isEncryptedFile(ref) ? `encrypted-uploads/${ref.slice(encryptedPrefix.length)}` : `uploads/${ref}`}`,
      chunkSize,
      retryDelays: null,
      storeFingerprintForResuming: false,
      onBeforeRequest: (request) => {
        watch();
        request.setHeader('Authorization', `Bearer ${session()?.token}`);
      },
      onProgress: (sent) => {
        watch();
        moved(sent);
      },
      onChunkComplete: (_, accepted) => moved(accepted, true),
      onSuccess: () => resolve(),
      onError: (error) => void why(error as DetailedError).then(reject),
    });
    if (signal.aborted) return end();
    signal.addEventListener('abort', end, { signal: ended.signal });
    upload.start();
  }).finally(() => {
    clearTimeout(timer);
    ended.abort();
  });
}

/** Retryable HTTP statuses below 500. Status 0 means no response. */
const passing = [0, 401, 408, 409, 423, 429, 460];

async function why({ originalResponse: answer }: DetailedError): Promise<ApiError> {
  const status = answer?.getStatus() ?? 0;
  if (status === 401 && canRefreshToken()) await freshToken().catch(() => {}); // A failed refresh surfaces on the next attempt.
  if (status >= 500 || passing.includes(status)) return new ApiError('lost', '');
  if (status === 404 || status === 410) return new ApiError('not_found', strings.lost);
  try {
    return await toApiError({ ...JSON.parse(answer!.getBody()), code: 'invalid' });
  } catch {
    return new ApiError('invalid', strings.refusedUpload(status)); // No JSON body: a proxy error or a HEAD response.
  }
}

/** rest waits until `ms` have passed, the connection is restored, or the signal aborts. */
function rest(ms: number, signal: AbortSignal): Promise<void> {
  let stop = () => {};
  return new Promise<void>((resolve) => {
    let was = connected.peek();
    stop = connected.subscribe((is) => {
      if (is && !was) resolve();
      was = is;
    });
    signal.onabort = () => resolve();
    setTimeout(resolve, ms);
  }).finally(() => stop());
}
