// Converts and encrypts the files of outbox items for the SDK's uploader.

import * as tus from '@kith/sdk/tus';
import { beginPart, createUploader, finishPart, withPart } from '@kith/sdk/uploader';
import { core } from '../../api/core.ts';
import { auth, httpCall, throwTranslated } from '../../api/http.ts';
import { call, KithError } from '../../api/socket.ts';
import { randomId } from '../../api/session.ts';
import { engine } from '../../store/encryption.ts';
import { load } from '../../store/persist.ts';
import { replace, type PendingFile, type OutboxItem } from '../../store/outbox.ts';
import { cacheFile } from './cache.ts';
import { encryptedPrefix, isEncryptedFile } from '../../store/message-content.ts';
import { convertImage, hasServerFormat } from './convert.ts';
import { blobsOf, blobToUpload, reportProgress, saveConverted } from './send.ts';
import { strings } from './strings.ts';
import { serverUrl } from '../../api/platform.ts';

/** uploadAll starts uploading the first pending item of each batch. */
export const uploadAll = createUploader(core, {
  async reload(id) {
    for (const stored of (await load<OutboxItem>(`outbox:${id}`)).values()) void replace(stored);
  },
  async step(s, i, { signal, onProgress }) {
    try {
      const blob = await readable(await blobToUpload(s, i));
      await (s.parts![i]!.encrypt ? encryptedStep : step)(s, i, blob, signal, onProgress);
    } catch (error) {
      const { reason } = error as KithError;
      const convertible = !signal.aborted && (reason === 'invalid_image' || reason === 'too_many_pixels');
      if (!convertible || !(await convertPart(s, i))) throw error;
    }
  },
  onProgress: reportProgress,
});

/** readable returns the blob, or throws if it is missing or the file changed on disk after it was picked. */
async function readable(blob?: Blob): Promise<Blob> {
  if (
    await blob
      ?.slice(0, 1)
      .arrayBuffer()
      .catch(() => undefined)
  )
    return blob!;
  throw new KithError('invalid', strings.lost);
}

type ProgressCallback = (sent: number, acknowledged?: boolean) => void;

/** step runs the next stage for part i: converting it, creating its upload, or transferring its bytes. */
async function step(s: OutboxItem, i: number, blob: Blob, signal: AbortSignal, moved: ProgressCallback) {
  const { ref, mime, mode } = s.parts![i]!;
  if (mode === 'image' && !(await hasServerFormat(blob)) && (await convertPart(s, i))) return;
  if (!ref) return beginPart(core, s, i);
  await transfer(ref, blob, signal, moved);
  const { content } = (s as OutboxItem<'Messages.Send'>).request;
  if (!content?.file && !mime.startsWith('video/') && !content?.image?.once) cacheFile({ ref }, '', blob); // Avoids downloading our own upload.
  finishPart(core, s, i);
}

/** uploadFile uploads a file without the outbox, and returns its ref. It does not retry. */
export async function uploadFile(file: Blob, name: string): Promise<string> {
  const { ref = '' } = await call('Files.Begin', { request_id: randomId(), name, mime: file.type, bytes: file.size });
  await transfer(ref, file, new AbortController().signal, () => {});
  return ref;
}

/** encryptedStep is like step, for an encrypted chat. The server learns only the size of the ciphertext. */
async function encryptedStep(s: OutboxItem, i: number, blob: Blob, signal: AbortSignal, moved: ProgressCallback) {
  const { ref, secret, bytes } = s.parts![i]!;
  if (!secret) return encryptInOutbox(s, i, blob);
  if (!ref) {
    const { id, delete_token } = await httpCall('EncryptedFiles.Begin', { bytes });
    return change(s, i, { ref: encryptedPrefix + id, secret: { ...secret, delete_token } });
  }
  await transfer(ref, blob, signal, moved);
  await engine.registerFile(ref, secret);
  await engine.keepFile(ref, blob).catch(() => {}); // The engine then downloads it.
  finishPart(core, s, i);
}

/** encryptInOutbox stores the ciphertext of part i, so that a resumed upload sends the same bytes. */
async function encryptInOutbox(s: OutboxItem, i: number, picked: Blob) {
  const part = s.parts![i]!;
  const { encryptPart } = await import('./encrypted.ts').catch(() => Promise.reject(new KithError('offline', '')));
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

const change = (s: OutboxItem, i: number, how: Partial<PendingFile>) => void replace(withPart(s, i, how));

/** transfer resumes an upload from the server's offset. */
export function transfer(ref: string, blob: Blob, signal: AbortSignal, onProgress: ProgressCallback): Promise<void> {
  const path = isEncryptedFile(ref) ? `encrypted-uploads/${ref.slice(encryptedPrefix.length)}` : `uploads/${ref}`;
  return tus.transfer(serverUrl(`/v1/${path}`), auth, blob, { signal, onProgress }).catch((error: KithError) => {
    if (error.code === 'not_found') error.message = strings.lost;
    if (error.reason === 'upload_rejected') error.message = strings.refusedUpload(Number(error.params!.status));
    return throwTranslated(error);
  });
}
