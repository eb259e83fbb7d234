// File input by picker, paste or drag and drop. It is in the initial bundle because browsers open the file
// picker only in direct response to a click.

import { useSignal } from '@preact/signals';
import type { RefObject } from 'preact';
import { useEffect } from 'preact/hooks';
import type { Dialog } from '../store/dialog.ts';
import { composerField } from '../ui/keyboard.ts';
import { nativeApp } from '../api/platform.ts';
import { readDraft } from './form-drafts.ts';

export function openFilePicker(accept: string, multiple: boolean, take: (files: File[]) => void) {
  openPicker({ accept, multiple }, take);
}

/** openFolderPicker passes all the files below a folder to `take`. */
export const openFolderPicker = (take: (files: File[]) => void) => openPicker({ webkitdirectory: true }, take);

function openPicker(
  options: { accept?: string; multiple?: boolean; webkitdirectory?: boolean },
  take: (files: File[]) => void,
) {
  const id = 'file-picker';
  const input = Object.assign(document.createElement('input'), { type: 'file', id, hidden: true }, options);
  // On iOS, an input outside the document can be garbage collected while its picker is open.
  document.getElementById(id)?.remove();
  document.body.append(input);
  input.onchange = () => {
    if (input.files!.length) take([...input.files!]);
  };
  input.click();
}

const offer = async (d: Dialog, files: File[], documents = false, once = false) =>
  (await import('../messaging/files/send-sheet.tsx')).openSendSheet(d, files, documents, once);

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

export const pickFiles = (d: Dialog, documents: boolean) =>
  openFilePicker(documents ? '' : 'image/*,video/*', true, (files) => void offer(d, files, documents));

/** takePhoto opens the camera of the Kith app. */
export async function takePhoto(d: Dialog) {
  const photo = await nativeApp?.takePhoto?.();
  if (photo) await offer(d, [photo]);
}

/** filesOf returns the files of a paste or drag, or undefined if it is text. They are listed only once they are dropped. */
export function filesOf(e: ClipboardEvent | DragEvent): File[] | undefined {
  const data = 'clipboardData' in e ? e.clipboardData : e.dataTransfer;
  const has = (type: string) => data?.types.includes(type);
  const isCopiedText = e.type === 'paste' && has('text/html') && has('text/plain'); // Office apps attach an image of it.
  return has('Files') && !isCopiedText ? [...data!.files] : undefined;
}

/**
 * useFileDrop accepts files pasted or dropped anywhere on the page. It returns true while files are being
 * dragged over the page. If there are two composers, only the active one's `field` takes them.
 */
export function useFileDrop(d: Dialog, takes: boolean, field: RefObject<HTMLElement | null>): boolean {
  const isActive = () => takes && field.current === composerField();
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
