// The ways in which the person offers files: chosen, pasted or dropped. This is part of the first
// load, because browsers open their file picker only at once after a click.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { Dialog } from '../store/dialog.ts';

export function openFilePicker(accept: string, multiple: boolean, take: (files: File[]) => void) {
  const input = Object.assign(document.createElement('input'), { type: 'file', accept, multiple });
  input.onchange = () => {
    if (input.files!.length) take([...input.files!]);
  };
  input.click();
}

const offer = async (d: Dialog, files: File[], documents = false) =>
  (await import('./send-sheet.tsx')).openSendSheet(d, files, documents);

export const pickFiles = (d: Dialog, documents: boolean) =>
  openFilePicker(documents ? '' : 'image/*,video/*', true, (files) => void offer(d, files, documents));

/** useFileDrop takes the files that are pasted or dropped anywhere on the page. It says whether some are being dragged over it. */
export function useFileDrop(d: Dialog, takes = true): boolean {
  const depth = useSignal(0); // Each element that they pass says that they come and go.
  useEffect(() => {
    const stop = new AbortController();
    const on = (type: 'dragenter' | 'dragleave' | 'dragover' | 'drop' | 'paste', act: (files: File[]) => void) =>
      addEventListener(
        type,
        (e) => {
          const data = 'clipboardData' in e ? e.clipboardData : e.dataTransfer;
          const has = (kind: string) => data?.types.includes(kind);
          if (!has('Files') || (type === 'paste' && has('text/html') && has('text/plain'))) return; // Office programs add an image of the text.
          e.preventDefault();
          if (!document.querySelector('dialog[open] .form:not(.offered), dialog.viewer')) act([...data!.files]);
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
        if (files.length && takes) void offer(d, files);
      });
    return () => stop.abort();
  }, [d.conversation_id, d.info]);
  return takes && depth.value > 0;
}
