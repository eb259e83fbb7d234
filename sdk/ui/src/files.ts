// Temporary URLs of files. Unlike a header with a token, they work with images and links on every platform.

import type { KithClient } from '@kith/sdk';
import { isEncryptedFile } from '@kith/sdk/encrypted-refs';
import { useKith, useStatus } from '@kith/sdk/react';
import type { FilePlace } from '@kith/sdk/types';
import { useEffect, useState } from 'react';
import { decryptImage } from './encryption/messages.js';
import { useOptionalEncryption } from './encryption/state.js';

/** A link is reused for this long, in ms, so that the image cache finds it. The server accepts it for up to an hour. */
const linkTtl = 10 * 60_000;

const maxCachedLinks = 500;

const caches = new WeakMap<KithClient, Map<string, { url: string; at: number }>>();

function cacheOf(client: KithClient) {
  if (!caches.has(client)) caches.set(client, new Map());
  return caches.get(client)!;
}

export const fetchLink = async (client: KithClient, file: FilePlace) =>
  client.url + (await client.call('Files.Link', { file })).path;

/** useImageUrl returns an image's URL, or with `size` a thumbnail's. After a failure, it tries again when the client reconnects. */
export function useImageUrl(place: FilePlace | undefined, size?: 'small' | 'medium') {
  const client = useKith();
  const encryption = useOptionalEncryption();
  const isOnline = useStatus() === 'online';
  const key = place ? JSON.stringify(place) : '';
  const encryptedRef = encryption && isEncryptedFile(place?.ref) ? place?.ref : undefined;
  const [attempt, setAttempt] = useState(0);
  const [result, setResult] = useState<{ key: string; url?: string }>();

  useEffect(() => {
    if (!key || encryptedRef) return;
    const cache = cacheOf(client);
    const cached = cache.get(key);
    if (cached && (!isOnline || Date.now() - cached.at < linkTtl)) return setResult({ key, url: cached.url });
    let isCurrent = true;
    fetchLink(client, JSON.parse(key)).then(
      (url) => {
        cache.set(key, { url, at: Date.now() });
        if (cache.size > maxCachedLinks) cache.delete(cache.keys().next().value!);
        if (isCurrent) setResult({ key, url });
      },
      () => isCurrent && setResult({ key }),
    );
    return () => {
      isCurrent = false;
    };
  }, [client, key, encryptedRef, attempt, isOnline]);

  const current = result?.key === key ? result : undefined;
  const hasFailed = Boolean(current && !current.url);
  const [wasOnline, setWasOnline] = useState(isOnline);
  if (isOnline !== wasOnline) {
    setWasOnline(isOnline);
    if (hasFailed) setAttempt(attempt + 1);
  }

  useEffect(() => {
    if (encryptedRef) return decryptImage(encryption!, encryptedRef, (url) => setResult({ key, url }));
  }, [encryption, key, encryptedRef, attempt]);

  return {
    url: current?.url && (size && !encryptedRef ? `${current.url}&size=${size}` : current.url),
    hasFailed,
    /** Call it if the image does not load. */
    onError() {
      cacheOf(client).delete(key);
      setResult({ key });
    },
    retry: () => setAttempt(attempt + 1),
  };
}
