// Helpers and components shared by the file screens.

import { useSignal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import { thumbHashToDataURL } from 'thumbhash';
import { kith } from '../../api/client.ts';
import { Icon, type IconName } from '../../ui/icons.tsx';
import type { OutboxItem } from '../../store/outbox.ts';
import { formatBytes } from '../../i18n/index.ts';
import type { FileError } from './fetch.ts';
import './files.css';
import { blobsOf, cancelWithUndo } from './send.ts';
import { strings } from './strings.ts';
import { connected } from '../../api/socket.ts';

/** decodeBase64 decodes a bytes field of an API response. */
export const decodeBase64 = (field = '') => Uint8Array.from(atob(field), (c) => c.charCodeAt(0));

/** useBlur converts a ThumbHash to the data URL of a blurred placeholder image. */
export const useBlur = (hash?: string) =>
  useMemo(() => {
    try {
      return hash ? thumbHashToDataURL(decodeBase64(hash)) : undefined;
    } catch {
      return undefined; // In an encrypted chat, the hash comes from the sender and can be invalid.
    }
  }, [hash]);

/** useObjectUrl returns an object URL for a blob and revokes it on cleanup. */
export function useObjectUrl(blob?: Blob): string | undefined {
  const url = useMemo(() => blob && URL.createObjectURL(blob), [blob]);
  useEffect(
    () => () => {
      if (url) URL.revokeObjectURL(url);
    },
    [url],
  );
  return url;
}

/** useOutboxUrl returns an object URL for a file in the outbox. */
export function useOutboxUrl(sending: OutboxItem | undefined, ref?: string): string | undefined {
  const blobs = useSignal<Blob[] | undefined>(undefined);
  useEffect(() => {
    if (sending)
      void blobsOf(sending.id).then((all) => {
        blobs.value = all;
      });
  }, [sending?.id]);
  return useObjectUrl(blobs.value?.[sending?.parts?.findIndex((p) => p.as === ref) ?? -1]);
}

/** uploadProgress returns an upload's progress as a fraction from 0 to 1 and as a label. */
export function uploadProgress({ id, parts = [] }: OutboxItem) {
  const sum = (some: typeof parts) => some.reduce((n, p) => n + p.bytes, 0);
  const { bytes: sent = sum(parts.filter((p) => p.done)), waits } = kith.uploads.value.get(id) ?? { waits: true };
  return {
    part: sent / sum(parts),
    description: waits ? strings.waits : strings.partOf(formatBytes(sent), formatBytes(sum(parts))),
  };
}

/** ProgressRing shows upload progress around a cancel button. */
export function ProgressRing({ sending }: { sending: OutboxItem }) {
  const percent = Math.round(uploadProgress(sending).part * 100);
  return (
    <span class="ring">
      <svg viewBox="0 0 40 40" role="progressbar" aria-label={strings.uploading} aria-valuenow={percent}>
        <circle cx="20" cy="20" r="16.5" pathLength="100" stroke-dasharray={`${Math.max(2, percent)} 100`} />
      </svg>
      <button tabIndex={-1} aria-label={strings.cancelUpload} onClick={() => void cancelWithUndo(sending.id)}>
        <Icon name="x" small />
      </button>
    </span>
  );
}

export const errorIcons: Record<FileError, IconName> = {
  checking: 'clock',
  deleted: 'bin',
  expired: 'clock',
  refused: 'lock',
  failed: 'retry',
  unplayable: 'warn',
  foreign: 'warn',
  damaged: 'warn',
};

/** fileErrorText explains an error. Files are not stored on the device, so offline, a failed download is expected. */
export const fileErrorText = (error: FileError): string =>
  error === 'failed' && !connected.value ? strings.whenOnline : strings.troubles[error];

export const FileErrorLabel = ({ trouble }: { trouble: FileError }) => (
  <span class="file-error">
    <Icon name={errorIcons[trouble]} />
    <span>{fileErrorText(trouble)}</span>
  </span>
);

let playing: HTMLMediaElement | undefined;

/** pauseOthers pauses any other audio or video, so that only one plays at a time. */
export function pauseOthers(media?: HTMLMediaElement) {
  if (playing !== media) playing?.pause();
  playing = media;
}
