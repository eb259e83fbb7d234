// Encrypts and decrypts the files of KithClient.sendFile and KithClient.download.

import type { KithClient } from '../client.ts';
import { requestFile } from '../download.ts';
import { KithError } from '../errors.ts';
import type { FileEncryption } from '../hooks.ts';
import { noResponse } from '../http.ts';
import { transfer } from '../tus.ts';
import { finishPart, withPart } from '../uploader.ts';
import type { EngineApi } from './engine/api.ts';
import { encryptedPrefix, maxCiphertextBytes, maxEncryptedBytes } from '../encrypted-refs.ts';

const imageQuality = 0.9;

const loadCipher = () => import('./files.ts').catch((cause) => Promise.reject(noResponse(cause)));

const idOf = (ref: string) => encodeURIComponent(ref.slice(encryptedPrefix.length));

/** withoutMetadata re-encodes a photo, because the server cannot remove its location. GIFs have no Exif data. */
async function withoutMetadata(file: Blob, detectedType: string): Promise<Blob> {
  const type = detectedType.startsWith('image/') ? detectedType : file.type;
  if (!/^image\/(?!gif|svg)/.test(type)) return file;
  try {
    const bitmap = await createImageBitmap(file);
    const canvas = new OffscreenCanvas(bitmap.width, bitmap.height);
    canvas.getContext('2d')!.drawImage(bitmap, 0, 0);
    bitmap.close();
    return await canvas.convertToBlob({ type, quality: imageQuality });
  } catch (cause) {
    const message = "cannot remove the image's metadata; set original to send it unchanged";
    throw new KithError('invalid', message, { reason: 'invalid_image', cause });
  }
}

export const fileEncryption = (kith: KithClient, engine: EngineApi): FileEncryption => ({
  async encrypt(picked, original) {
    const { encryptFile, withSafeType } = await loadCipher();
    const file = original ? picked : await withoutMetadata(picked, (await withSafeType(picked)).type);
    if (file.size > maxEncryptedBytes)
      throw new KithError('too_large', `encrypted files are limited to ${maxEncryptedBytes >> 20} MiB`);
    return { ...(await encryptFile(file)), mime: file.type };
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
    finishPart(kith.core, item, index);
  },

  async download(ref, signal) {
    const [secret, { decryptFile }] = await Promise.all([engine.fileKey(ref), loadCipher()]);
    if (!secret) throw new KithError('not_found', 'no message on this device has this file');
    const url = `${kith.url}/v1/encrypted-files/${idOf(ref)}`; // The server must not learn the chat.
    const response = await requestFile(url, kith, { signal, fetch: kith.options.fetch });
    const damaged = new KithError('invalid', 'the file is damaged', { reason: 'decryption_failed' });
    if (Number(response.headers.get('Content-Length')) > maxCiphertextBytes) {
      void response.body?.cancel();
      throw damaged;
    }
    const ciphertext = await response.blob().catch((cause) => Promise.reject(noResponse(cause)));
    return decryptFile(ciphertext, secret).catch(() => Promise.reject(damaged));
  },
});
