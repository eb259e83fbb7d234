// Prepares the files of outbox items for the SDK's uploads, and uploads files outside the outbox.

import type { FileRules } from '@kith/sdk';
import { kith } from '../../api/client.ts';
import { throwTranslated } from '../../api/http.ts';
import { randomId } from '../../api/session.ts';
import { call, KithError } from '../../api/socket.ts';
import type { OutboxItem } from '../../store/outbox.ts';
import { isFileLost } from '../../store/permissions.ts';
import { cacheFile } from './cache.ts';
import { convertImage, hasServerFormat } from './convert.ts';
import { strings } from './strings.ts';

function errorMessage(error: KithError): string | undefined {
  if (error.reason === 'upload_rejected') return strings.refusedUpload(Number(error.params!.status));
  return isFileLost(error) ? strings.lost : undefined;
}

export const fileRules: FileRules = {
  isAcceptedImage: hasServerFormat,
  convertImage,
  async encrypt(file, part) {
    const { encryptPart } = await import('./encrypted.ts').catch(() => Promise.reject(new KithError('offline', '')));
    return encryptPart(file, part);
  },
  onUploaded(item, { ref, mime }, file) {
    const { content } = (item as OutboxItem<'Messages.Send'>).request;
    if (!content?.file && !mime.startsWith('video/') && !content?.image?.once) cacheFile({ ref }, '', file); // Avoids downloading our own upload.
  },
  errorMessage,
};

/** uploadFile uploads a file without the outbox, and returns its ref. It does not retry. */
export async function uploadFile(file: Blob, name: string): Promise<string> {
  const { ref = '' } = await call('Files.Begin', { request_id: randomId(), name, mime: file.type, bytes: file.size });
  await transfer(ref, file);
  return ref;
}

/** transfer resumes an upload from the server's offset. */
export const transfer = (
  ref: string,
  file: Blob,
  signal?: AbortSignal,
  onProgress?: (sent: number) => void,
): Promise<void> =>
  kith.transfer(ref, file, { signal, onProgress }).catch((error: KithError) => {
    error.message = errorMessage(error) ?? error.message;
    return throwTranslated(error);
  });
