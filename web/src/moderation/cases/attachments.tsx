// Attaches screenshots and documents to a report, an appeal or a request.

import { useSignal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import { inPortal, randomId } from '../../api/session.ts';
import { openFilePicker } from '../../components/file-picker.ts';
import { formatBytes, t } from '../../i18n/index.ts';
import { Icon } from '../../ui/icons.tsx';
import { request } from './api.ts';
import { FormError } from './forms.tsx';
import { useDraft } from '../../components/form-drafts.ts';
import { strings } from './strings.ts';

/** The server's limits for one message. */
const maxFiles = 5;
const maxBytes = 10 << 20;

/** Developers cannot store files. */
export const canAttach = !inPortal;

export interface Attachment {
  file: File;
  ref?: string; // Undefined during the upload.
}

/**
 * useAttachments uploads files as the user picks them. Render `list`, and call `pick` on a click. A form must not be
 * sent while `uploading` is true. The files are part of the draft of `form`.
 */
export function useAttachments(form: string, initial: readonly Attachment[] = []) {
  const all = useSignal(initial);
  // Only the files are part of the draft, because the server deletes an upload that is not sent.
  const kept = useDraft<readonly File[]>(form, 'attachments', []);
  useEffect(() => {
    for (const file of kept.value) if (!all.value.some((a) => a.file === file)) void add(file);
    all.value = all.value.filter((a) => kept.value.includes(a.file) || initial.includes(a));
  }, [kept.value]);
  const error = useSignal('');
  const uploads = useMemo(() => new WeakMap<File, AbortController>(), []);
  const remove = (file: File) => {
    uploads.get(file)?.abort();
    all.value = all.value.filter((a) => a.file !== file);
    kept.value = kept.value.filter((f) => f !== file);
  };
  async function add(file: File) {
    if (all.value.length >= maxFiles || file.size > maxBytes) {
      error.value = strings.attachmentLimits(maxFiles, formatBytes(maxBytes));
      remove(file);
      return;
    }
    all.value = [...all.value, { file }];
    if (!kept.value.includes(file)) kept.value = [...kept.value, file];
    const uploading = new AbortController();
    uploads.set(file, uploading);
    try {
      const ref = await upload(file, uploading.signal);
      all.value = all.value.map((a) => (a.file === file ? { file, ref } : a));
    } catch (e) {
      if (uploading.signal.aborted) return;
      remove(file);
      error.value = `${file.name}: ${(e as Error).message}`;
    }
  }
  const pick = () =>
    openFilePicker('', true, (files) => {
      error.value = '';
      for (const file of files) void add(file);
    });
  return {
    all: all.value,
    refs: all.value.flatMap((a) => a.ref ?? []),
    uploading: all.value.some((a) => !a.ref),
    pick,
    remove,
    list: (
      <>
        {all.value.length > 0 && (
          <ul class="chosen case-attachments" aria-label={strings.attachments}>
            {all.value.map(({ file, ref }, i) => (
              <li key={i}>
                <button
                  type="button"
                  class={ref ? 'chip on' : 'chip'}
                  aria-label={t.without(file.name)}
                  aria-busy={!ref}
                  onClick={() => remove(file)}
                >
                  <Icon name={ref ? 'file' : 'clock'} small />
                  <span class="truncate" dir="auto">
                    {file.name}
                  </span>
                  <Icon name="x" small />
                </button>
              </li>
            ))}
          </ul>
        )}
        <FormError text={error.value} />
      </>
    ),
  };
}

/** AttachmentField is the list of attachments in a form, with the button that adds one. */
export const AttachmentField = ({ of: { list, pick } }: { of: ReturnType<typeof useAttachments> }) =>
  canAttach && (
    <>
      <button type="button" class="button little attach-files" onClick={pick}>
        <Icon name="attach" small />
        {strings.attach}
      </button>
      {list}
    </>
  );

async function upload(file: File, signal: AbortSignal): Promise<string> {
  const { transfer } = await import('../../messaging/files/upload.ts');
  const { ref = '' } = await request('Files.BeginAttachment', {
    request_id: randomId(),
    name: file.name,
    bytes: file.size,
  });
  await transfer(ref, file, signal);
  return ref;
}
