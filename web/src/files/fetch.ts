// Downloads files, using the access token or, for players and browser downloads, a signed URL.

import { useSignal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import { httpCall, refreshToken, canRefreshToken } from '../api/http.ts';
import { connected, ApiError } from '../api/socket.ts';
import { session } from '../api/session.ts';
import type { FilePlace } from '../api/types.gen.ts';
import { engine } from '../encryption/state.ts';
import { hides } from '../store/log.ts';
import { onEvent } from '../store/sync.ts';
import { encryptedPrefix, isEncryptedFile, maxEncryptedBytes } from './content.ts';
import { find, evict, cacheFile, type Entry, type Size } from './cache.ts';

/** attachmentPlace locates a file of a message. `caseId` is set if the message is a case's evidence. */
export const attachmentPlace = (
  ref: string | undefined,
  conversation_id: number,
  { seq, caseId }: { seq: number; caseId?: number },
): FilePlace => (caseId ? { ref, case_id: caseId } : { ref, conversation_id, seq });

/** FileError is the reason that a file cannot be shown. */
export type FileError = 'checking' | 'deleted' | 'refused' | 'failed' | 'unplayable' | 'foreign' | 'damaged';

const troubles: Record<string, FileError> = {
  conflict: 'checking',
  expired: 'deleted',
  not_found: 'deleted',
  denied: 'refused',
  damaged: 'damaged',
};
export const toFileError = (error: unknown): FileError => troubles[(error as ApiError).code] ?? 'failed';

/** isFinal reports whether an error is permanent. */
export const isFinal = (trouble?: FileError) => ['deleted', 'refused', 'foreign', 'damaged'].includes(trouble!);

/** retryDelay returns the exponential backoff delay in ms. */
export const retryDelay = (failures: number) => Math.min(500 * 2 ** failures, 15_000);

/**
 * onFileGone calls `tell` whenever the user loses access to files, passing a predicate that matches them.
 * It returns a function that unsubscribes.
 */
export const onFileGone = (tell: (gone: (place: FilePlace) => boolean) => void) =>
  onEvent((event) => {
    const among = (conversation: number | undefined, is: (seq: number) => unknown) =>
      tell((p) => Boolean(p.seq && p.conversation_id === conversation && is(p.seq)));
    if (event.type === 'MessageRevoked') among(event.conversation, (seq) => seq === event.body.seq);
    if (event.type === 'MessagesExpired')
      among(event.conversation, (seq) => seq >= (event.body.from ?? 0) && seq <= (event.body.through ?? 0));
    if (event.type === 'MessagesHidden') among(event.body.conversation_id, (seq) => hides(event.body, seq));
    if (event.type === 'DialogLeft') among(event.body.conversation_id, () => true);
  });
onFileGone(evict);

/** ask requests a file. It bypasses the browser's HTTP cache, which cannot be cleared on sign-out. */
async function ask(
  method: 'GET' | 'HEAD',
  { ref, ...place }: FilePlace,
  size: Size,
  signal?: AbortSignal,
): Promise<Response> {
  const query = new URLSearchParams(
    Object.entries({ ...place, size }).flatMap(([name, value]) => (value ? [[name, String(value)]] : [])),
  );
  const path = isEncryptedFile(ref)
    ? `encrypted-files/${encodeURIComponent(ref!.slice(encryptedPrefix.length))}` // The server must not learn the chat.
    : `files/${encodeURIComponent(ref!)}?${query}`;
  const get = (token?: string) =>
    fetch(`/v1/${path}`, {
      method,
      headers: { Authorization: `Bearer ${token}` },
      cache: 'no-store',
      signal,
    });
  const answer = await get(session()?.token);
  return answer.status === 401 && canRefreshToken() ? get(await freshToken()) : answer;
}

/** Permanent errors by HTTP status, for HEAD responses, which have no body. */
const finalCodes: Record<number, string> = { 403: 'denied', 404: 'not_found', 410: 'expired' };

/**
 * requireThere throws an ApiError if the server no longer serves a file. It ignores network errors, so
 * cached files stay visible offline.
 */
async function requireThere(place: FilePlace, size: Size, signal: AbortSignal) {
  const code = await ask('HEAD', place, size, signal).then(
    ({ status }) => finalCodes[status],
    () => undefined,
  );
  if (code) throw new ApiError(code, '');
}

/** fetchFile downloads a file. It throws an ApiError if the server rejects the request. */
export async function fetchFile(place: FilePlace, size: Size, signal?: AbortSignal): Promise<Blob> {
  const answer = await ask('GET', place, size, signal);
  if (!answer.ok) throw new ApiError(((await answer.json()) as { code: string }).code, '');
  return isEncryptedFile(place.ref) ? decrypt(place.ref!, answer) : answer.blob();
}

/** Padding and encryption add at most this fraction to a large file. */
const maxOverhead = 0.05;

async function decrypt(ref: string, answer: Response): Promise<Blob> {
  const [secret, { decryptFile }] = await Promise.all([engine.fileKey(ref), import('../encryption/files.ts')]);
  if (!secret || Number(answer.headers.get('Content-Length')) > maxEncryptedBytes * (1 + maxOverhead)) {
    void answer.body?.cancel();
    throw new ApiError('damaged', '');
  }
  return decryptFile(await answer.blob(), secret).catch(() => Promise.reject(new ApiError('damaged', '')));
}

/** loadFile returns a whole file from the cache, and downloads it first if necessary. */
export const loadFile = async (place: FilePlace, signal?: AbortSignal) =>
  find(place, '') ?? cacheFile(place, '', await fetchFile(place, '', signal));

let renewing: Promise<string> | undefined;

/** freshToken refreshes the access token. Concurrent transfers share one refresh. */
export const freshToken = () =>
  (renewing ??= refreshToken().finally(() => {
    renewing = undefined;
  }));

/** signedUrl returns a file URL that works without an access token. */
export const signedUrl = async (file: FilePlace) => (await httpCall('Files.Link', { file })).path!;

/** download saves a file through the browser's download manager. `name` is the fallback file name. */
export async function download(file: FilePlace, name = '') {
  saveUrl(isEncryptedFile(file.ref) ? (await loadFile(file)).url : `${await signedUrl(file)}&download`, name);
}

/** How long the browser has to start saving a blob, in ms. */
const saveTimeout = 60_000;

export function saveBlob(blob: Blob, name: string) {
  const url = URL.createObjectURL(blob);
  saveUrl(url, name);
  setTimeout(() => URL.revokeObjectURL(url), saveTimeout);
}

const saveUrl = (href: string, download: string) =>
  Object.assign(document.createElement('a'), { href, download }).click();

/**
 * useFile fetches a file when `size` is set, and retries transient errors. It revalidates cached
 * attachments, because the server sends no event when a file is deleted.
 */
export function useFile(place: FilePlace | undefined, wanted: Size | undefined) {
  const encrypted = isEncryptedFile(place?.ref);
  const size = encrypted && wanted ? '' : wanted; // An encrypted file has no thumbnails.
  const key = JSON.stringify(place);
  const got = useSignal<{ key: string; entry?: Entry; trouble?: FileError } | undefined>(undefined);
  const tries = useSignal(0);
  const first = useMemo(() => place && find(place, 'small'), [key]); // Show any cached size while loading.
  const { entry = first, trouble } = got.value?.key === key ? (got.value ?? {}) : {};
  useEffect(() => {
    if (!place?.ref || size === undefined || isFinal(trouble)) return;
    const stop = new AbortController();
    let timer = 0;
    const there = find(place, size);
    (there ? Promise.resolve(there) : fetchFile(place, size, stop.signal).then((blob) => cacheFile(place, size, blob)))
      .then(async (entry) => {
        got.value = { key, entry };
        if (there && place.seq && !encrypted && connected.value) await requireThere(place, size, stop.signal);
      })
      .catch((error) => {
        if (stop.signal.aborted) return;
        if (isFinal(toFileError(error)))
          evict((p) => p.ref === place.ref && p.conversation_id === place.conversation_id && p.seq === place.seq);
        got.value = { key, entry, trouble: toFileError(error) };
        if (connected.value) timer = self.setTimeout(() => tries.value++, retryDelay(tries.value + 1));
      });
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [key, size, tries.value, trouble === 'failed' && connected.value]);
  useEffect(
    () => () => {
      got.value = undefined;
    },
    [key],
  );
  useEffect(() => {
    if (!entry) return;
    entry.users++;
    return () => {
      entry.users--;
    };
  }, [entry]);
  return {
    url: isFinal(trouble) ? undefined : entry?.url,
    sharp: entry !== first,
    trouble,
    again: () => {
      tries.value++;
    },
  };
}
