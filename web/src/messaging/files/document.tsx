// Attachments shown as a single row: documents and view-once photos.

import { useSignal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import { call, connected, type KithError } from '../../api/socket.ts';
import { randomId } from '../../api/session.ts';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { lastError, uploading, type OutboxItem } from '../../store/outbox.ts';
import { me } from '../../store/state.ts';
import { formatBytes, t } from '../../i18n/index.ts';
import { attachmentPlace, download, isFinal, retryDelay, toFileError, type FileError } from './fetch.ts';
import type { AttachmentProps } from './frame.tsx';
import { expiryOf, saveExpiry, loadExpiries } from './view-once.ts';
import { uploadProgress, ProgressRing, errorIcons } from './common.tsx';
import { strings } from './strings.ts';

interface FileRowProps {
  icon: IconName;
  name: string;
  description: string;
  actionLabel?: string;
  sending?: OutboxItem;
  stop?: boolean;
  act?: () => void;
}

/**
 * Name truncates a long file name but keeps its extension visible. It strips bidi control characters,
 * which could disguise the extension.
 */
export function Name({ name }: { name: string }) {
  const [, start, end] = /^(.*?)(\.\w{1,8})?$/s.exec(name.replace(/\p{Bidi_Control}/gu, ''))!;
  return (
    <b class="name" dir="ltr" title={`${start}${end ?? ''}`}>
      <bdi class="truncate" aria-hidden="true">
        {start}
      </bdi>
      <span aria-hidden="true">{end}</span>
      <span class="sr">
        {start}
        {end}
      </span>
    </b>
  );
}

export function FileRow({ icon, name, description, actionLabel, sending, stop, act }: FileRowProps) {
  const going = sending && uploading(sending) && !sending.error ? sending : undefined;
  const inner = (
    <>
      {going ? (
        <ProgressRing sending={going} />
      ) : (
        <i class="sign">
          <Icon name={icon} />
        </i>
      )}
      <Name name={name} />
      <span class="message-stack truncate num">{going ? uploadProgress(going).description : description}</span>
    </>
  );
  return act ? (
    <button class="line" tabIndex={stop ? 0 : -1} onClick={act}>
      {actionLabel && <span class="sr">{actionLabel}: </span>}
      {inner}
    </button>
  ) : (
    <div class="line">{inner}</div>
  );
}

export function Document({
  content: { file },
  conversation,
  message,
  sending,
  stop,
}: AttachmentProps & { stop?: boolean }) {
  const problem = useSignal<FileError | undefined>(undefined);
  const tries = useSignal(0);
  const saving = useSignal(false); // An encrypted file is saved only after it has been downloaded in full.
  const save = () => {
    if (saving.value) return;
    saving.value = true;
    void download(attachmentPlace(file!.media!.ref, conversation, message!), file!.name)
      .then(() => undefined, toFileError)
      .then((why) => {
        problem.value = why;
        saving.value = false;
        tries.value++;
      });
  };
  useEffect(() => {
    if (problem.value !== 'checking') return;
    const timer = setTimeout(save, retryDelay(tries.value));
    return () => clearTimeout(timer);
  }, [tries.value]);
  const name = file?.name || t.file;
  const description = problem.value
    ? strings.troubles[problem.value]
    : saving.value
      ? strings.loading
      : formatBytes(file?.media?.bytes ?? 0);
  return (
    <FileRow
      icon={problem.value ? errorIcons[problem.value] : 'file'}
      name={name}
      description={description}
      actionLabel={strings.download}
      sending={sending}
      stop={stop}
      act={message && !isFinal(problem.value) ? save : undefined}
    />
  );
}

/**
 * ViewOnceImage renders a view-once photo. The sender cannot see whether it was opened, because that would
 * be a read receipt with no opt-out.
 */
export function ViewOnceImage({ conversation: conversation_id, message, sending }: AttachmentProps) {
  const seq = message?.by === me.value ? undefined : message?.seq;
  const place = { conversation_id, seq };
  const end = expiryOf(place);
  const recalled = useSignal(false);
  const requested = useSignal(false);
  const request_id = useMemo(randomId, []); // Retries reuse the ID, so a lost reply doesn't use up the view.
  useEffect(() => {
    if (seq)
      void loadExpiries(place).then(() => {
        recalled.value = true;
      });
  }, [seq]);
  useEffect(() => {
    if (!recalled.value || !connected.value || end !== undefined) return;
    call('Files.Openable', place).then(
      (r) => {
        if (!r.yes && !requested.value) saveExpiry(place, 0);
      },
      () => {},
    );
  }, [recalled.value, connected.value]);
  useEffect(() => {
    if (!end) return;
    const timer = setTimeout(() => saveExpiry(place, 0), end - Date.now());
    return () => clearTimeout(timer);
  }, [end]);
  const look = async () => {
    try {
      const [{ viewOnce }] = await Promise.all([import('./viewer.tsx'), loadExpiries(place)]);
      if (expiryOf(place) === undefined) {
        requested.value = true;
        const { seconds = 0 } = await call('Files.Open', { ...place, request_id });
        saveExpiry(place, Date.now() + seconds * 1000); // Allow retries until the photo has been displayed.
      }
      if (expiryOf(place)) viewOnce(conversation_id, message!);
    } catch (error) {
      if (isFinal(toFileError(error))) saveExpiry(place, 0);
      else
        lastError.value =
          (error as KithError).retryable === false ? (error as KithError).message : strings.troubles.failed;
    }
  };
  const description = seq && !recalled.value ? '' : end === 0 ? strings.opened : strings.once;
  return (
    <FileRow
      icon="once"
      name={t.photo}
      description={description}
      actionLabel={strings.openOnce}
      sending={sending}
      act={recalled.value && end !== 0 ? look : undefined}
    />
  );
}
