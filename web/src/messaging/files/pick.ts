// Opens a chat's send sheet for files that were picked, pasted or dropped. This module is in the initial bundle.

import { useSignal } from '@preact/signals';
import type { RefObject } from 'preact';
import { useEffect } from 'preact/hooks';
import { nativeApp } from '../../api/platform.ts';
import { filesOf, openFilePicker } from '../../components/file-picker.ts';
import { readDraft } from '../../components/form-drafts.ts';
import type { Dialog } from '../../store/dialog.ts';
import { may } from '../../store/permissions.ts';
import { composerField } from '../../ui/keyboard.ts';

const offer = async (d: Dialog, files: File[], documents = false, once = false) =>
  (await import('./send-sheet.tsx')).openSendSheet(d, files, documents, once);

/** PickedFiles is the draft of a chat's send sheet. It is stored only while the sheet is open. */
export interface PickedFiles {
  files: File[];
  documents: boolean;
  once: boolean;
}

export const pickedFilesForm = (conversation?: number) => `files ${conversation}`;

/** useRestoredFiles reopens the send sheet if a reload has closed it. */
export function useRestoredFiles(d: Dialog) {
  useEffect(() => {
    void readDraft<PickedFiles>(pickedFilesForm(d.conversation_id), 'picked').then((picked) => {
      if (picked && !document.querySelector('dialog[open]')) void offer(d, picked.files, picked.documents, picked.once);
    });
  }, [d.conversation_id]);
}

/** mediaTypes returns the file picker's filter for the photos and videos that the user may send, or '' for neither. */
export const mediaTypes = (d: Dialog): string =>
  [may(d, 'send_images') && 'image/*', may(d, 'send_videos') && 'video/*'].filter(Boolean).join();

export const pickFiles = (d: Dialog, documents: boolean) =>
  openFilePicker(documents ? '' : mediaTypes(d), true, (files) => void offer(d, files, documents));

/** takePhoto opens the camera of the Kith app. */
export async function takePhoto(d: Dialog) {
  const photo = await nativeApp?.takePhoto?.();
  if (photo) await offer(d, [photo]);
}

/**
 * useFileDrop accepts files pasted or dropped anywhere on the page. It returns true while files are being
 * dragged over the page. If there are two composers, only the active one's `field` takes them.
 */
export function useFileDrop(d: Dialog, takes: boolean, field: RefObject<HTMLElement | null>): boolean {
  const isActive = () => takes && (mediaTypes(d) !== '' || may(d, 'send_files')) && field.current === composerField();
  const depth = useSignal(0); // A counter, because each nested element fires dragenter and dragleave.
  useEffect(() => {
    const stop = new AbortController();
    const on = (type: 'dragenter' | 'dragleave' | 'dragover' | 'drop' | 'paste', act: (files: File[]) => void) =>
      addEventListener(
        type,
        (e) => {
          const files = filesOf(e);
          if (!files) return;
          e.preventDefault();
          if (!document.querySelector('dialog[open] .form:not(.send-form), dialog.viewer')) act(files);
        },
        { signal: stop.signal },
      );
    on('dragenter', () => {
      depth.value++;
    });
    on('dragleave', () => {
      depth.value = Math.max(0, depth.value - 1);
    });
    on('dragover', () => {});
    for (const type of ['drop', 'paste'] as const)
      on(type, (files) => {
        depth.value = 0;
        if (files.length && isActive()) void offer(d, files);
      });
    return () => stop.abort();
  }, [d.conversation_id, d.info]);
  return depth.value > 0 && isActive();
}
