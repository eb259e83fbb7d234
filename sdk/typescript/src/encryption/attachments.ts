// Encrypts and decrypts the files of KithClient.sendFile and KithClient.download.

import type { KithClient } from '../client.ts';
import { KithError } from '../errors.ts';
import type { FileEncryption } from '../hooks.ts';
import { noResponse } from '../http.ts';
import { transfer, type FileSource } from '../tus.ts';
import { finishPart, withPart } from '../uploader.ts';
import type { EngineApi } from './engine/api.ts';
import type { LocalFiles } from './local-files.ts';
import { encryptedPrefix, maxEncryptedBytes } from '../encrypted-refs.ts';

const loadCipher = () => import('./files.ts').catch((cause) => Promise.reject(noResponse(cause)));

const idOf = (ref: string) => encodeURIComponent(ref.slice(encryptedPrefix.length));

const metadataNotRemovable = (): KithError =>
  new KithError('invalid', 'the file may contain a location, so it can be sent only as a document', {
    reason: 'metadata_not_removable',
  });

function requireFits(file: Blob): Blob {
  if (file.size <= maxEncryptedBytes) return file;
  throw new KithError('too_large', `encrypted files are limited to ${maxEncryptedBytes >> 20} MiB`);
}

async function toBlob(source: FileSource): Promise<Blob> {
  const parts: BlobPart[] = [];
  for (let at = 0; at < source.size;) {
    const part = await source.slice(at, source.size);
    const size = 'size' in part ? part.size : part.length;
    if (!size) break;
    parts.push(part as BlobPart);
    at += size;
  }
  return new Blob(parts);
}

export const fileEncryption = (
  kith: KithClient,
  engine: EngineApi,
  files: () => Promise<LocalFiles>,
): FileEncryption => ({
  async encrypt(picked, original) {
    const { encryptFile } = await loadCipher();
    const { withoutMetadata } = await import('./metadata.ts').catch((cause) => Promise.reject(noResponse(cause)));
    const clean = original ? undefined : await withoutMetadata(requireFits(picked));
    const file = requireFits(clean ?? picked);
    return { ...(await encryptFile(file)), mime: file.type, mediaError: clean ? undefined : metadataNotRemovable() };
  },

  async step(item, index, ciphertext, options) {
    const { ref, secret, bytes } = item.parts![index]!;
    if (!ref) {
      const { id, delete_token } = await kith.call('EncryptedFiles.Begin', { bytes });
      return kith.core.outbox.replace(
        withPart(item, index, { ref: encryptedPrefix + id, secret: { ...secret!, delete_token } }),
      );
    }
    await transfer(`${kith.url}/v1/encrypted-uploads/${idOf(ref)}`, kith, ciphertext, options);
    await engine.registerFile(ref, secret!);
    await engine.keepFile(ref, await toBlob(ciphertext)).catch(() => {}); // The engine then downloads it.
    finishPart(kith.core, item, index);
  },

  download: async (ref, signal) => (await files()).load(ref, signal),
});
