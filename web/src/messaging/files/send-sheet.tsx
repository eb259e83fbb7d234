// The sheet that previews selected files and offers send options.

import { signal, useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { call } from '../../api/socket.ts';
import { checkOutboxRoom } from '../../store/outbox.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { Icon } from '../../ui/icons.tsx';
import { Switch } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { setDraft, draftIn } from '../../store/drafts.ts';
import { applyInput, asText, type RichText } from '../../components/text/entities.ts';
import { parseMarkdown } from '../../components/text/markdown.ts';
import { useTextTools } from '../../components/text/text-tools.tsx';
import { unformattedMenu } from '../../components/text/unformatted-menu.ts';
import type { Dialog } from '../../store/dialog.ts';
import { formatBytes, t } from '../../i18n/index.ts';
import { maxEncryptedBytes } from '../../store/message-content.ts';
import { FileRow } from './document.tsx';
import { clearDraft, useDraft, writeDraft } from '../../components/form-drafts.ts';
import { openFilePicker } from '../../components/file-picker.ts';
import { inspectFile, looksLikeMedia, type PickedFile } from './inspect.ts';
import { formatPlayTime } from '../../i18n/play-time.ts';
import { useObjectUrl } from './common.tsx';
import { sendFiles } from './send.ts';
import { strings } from './strings.ts';
import { composerField } from '../../ui/keyboard.ts';
import { limitHints } from '../../slots/limits.ts';
import { pickedFilesForm, type PickedFiles } from './pick.ts';
import { may } from '../../store/permissions.ts';

/**
 * The file count is limited because each file gets a preview. The caption length matches the server's
 * default limit.
 */
const [mostFiles, longestCaption] = [50, 1024];

/** The files in the open sheet. `kind` is undefined until a file has been inspected. */
const offered = signal<readonly (PickedFile | { file: File; kind?: undefined })[]>([]);
const leftOut = signal(false);
/** The maximum file size in bytes. It is too high until the server's limit is known. */
const largest = signal(Infinity);

/** openSendSheet adds files to the send sheet, opening it if needed. */
export async function openSendSheet(dialog: Dialog, files: File[], documents: boolean, once = false) {
  if (!document.querySelector('.send-form')) {
    const limit = isEncrypted(dialog.conversation_id) ? maxEncryptedBytes : Infinity;
    offered.value = [];
    largest.value = limit;
    openSheet(() => <SendSheet dialog={dialog} asDocuments={documents} viewOnce={once} />);
    call('Files.List', { limit: 1 }).then(
      (r) => {
        largest.value = Math.min(limit, r.max_file_bytes || Infinity);
      },
      () => {},
    ); // If this fails, the server still rejects oversized uploads.
  }
  const taken = files.slice(0, mostFiles - offered.value.length);
  leftOut.value = taken.length < files.length;
  offered.value = [...offered.value, ...taken.map((file) => ({ file }))];
  for (const file of taken) {
    const found = await inspectFile(file);
    offered.value = offered.value.map((f) => (f.file === file ? found : f));
  }
}

const unfit = (file: File) =>
  !file.size ? strings.empty : file.size > largest.value ? strings.tooLarge(formatBytes(largest.value)) : '';

/**
 * useCaption returns the caption, and a function that deletes its stored copy. The caption is the chat's draft, so it is
 * in the composer after Back or a reload. If the draft is too long for a caption, the caption is a form draft instead,
 * except in an encrypted chat: form drafts are stored outside the encryption engine.
 */
function useCaption(conversation: number) {
  const form = `caption ${conversation}`;
  const { text = '', entities = [] } = useMemo(() => draftIn(conversation), []);
  const fits = text.length <= longestCaption;
  const local = useSignal<RichText>(fits ? { text, marks: entities } : { text: '' });
  const stored = useDraft<RichText>(form, 'text', { text: '' });
  const typed = local.value;
  const initial = useRef(typed);
  useLayoutEffect(() => {
    if (!fits || typed === initial.current) return;
    setDraft(conversation, typed.text ? { text: typed.text, entities: [...(typed.marks ?? [])] } : { text, entities });
  }, [typed]);
  const clear = () => {
    if (fits) setDraft(conversation, { text: '', entities: [] });
    else clearDraft(form);
  };
  return [fits || isEncrypted(conversation) ? local : stored, clear] as const;
}

/** Browsers copy a file to store it, so a larger selection does not survive a reload. */
const maxStoredBytes = 100 * 2 ** 20;

/** useStoredFiles keeps the selection for useRestoredFiles, except in an encrypted chat; see useCaption. */
function useStoredFiles(conversation: number, documents: boolean, once: boolean) {
  const form = pickedFilesForm(conversation);
  const files = offered.value.map(({ file }) => file);
  const bytes = files.reduce((sum, { size }) => sum + size, 0);
  useLayoutEffect(() => {
    if (files.length && bytes <= maxStoredBytes && !isEncrypted(conversation))
      writeDraft(form, 'picked', { files, documents, once } satisfies PickedFiles);
    return () => void clearDraft(form);
  }, [files.length, bytes, documents, once]);
}

function SendSheet({ dialog: d, asDocuments, viewOnce }: { dialog: Dialog; asDocuments: boolean; viewOnce: boolean }) {
  const conversation = d.conversation_id!;
  const [caption, clearCaption] = useCaption(conversation);
  const [documents, once] = [useSignal(asDocuments), useSignal(viewOnce)];
  useStoredFiles(conversation, documents.value, once.value);
  /** Once the user has asked to send, `pendingParser` holds the function that parses the caption. */
  const pendingParser = useSignal<typeof parseMarkdown | undefined>(undefined);
  const submit = (e: Event, parse = parseMarkdown) => {
    e.preventDefault();
    pendingParser.value = parse;
  };
  const original = useSignal(false);
  const field = useRef<HTMLTextAreaElement>(null);
  const tools = useTextTools(field, caption.value, (next) => {
    caption.value = next;
  });
  const all = offered.value.filter((f) => !unfit(f.file));
  const tiles = all.filter((f) => !documents.value && (f.kind ? f.kind !== 'document' : looksLikeMedia(f.file)));
  const photos =
    tiles.length === all.length && all.every((f) => f.kind === 'image' || f.file.type.startsWith('image/'));
  const encrypted = isEncrypted(conversation);
  const mayOnce =
    photos && !encrypted && all.length === 1 && Boolean(d.peer || (d.info?.type === 'GROUP' && !d.info.large));
  const mayShow = once.value || all.some((f) => f.kind !== 'document');
  const mayBeOriginal = all.some(
    (f) => !tiles.includes(f) && (looksLikeMedia(f.file) || f.file.type.startsWith('audio/')),
  );
  const notOnce = once.value && !mayOnce; // Block sending instead of silently turning off view once.
  const isAllowed = all.every((f) => {
    if (!tiles.includes(f)) return may(d, 'send_files');
    const isVideo = f.kind ? f.kind === 'video' : f.file.type.startsWith('video/');
    return may(d, isVideo ? 'send_videos' : 'send_images');
  });
  const canSend = all.length > 0 && !notOnce && isAllowed;
  useEffect(() => {
    if (!offered.value.length) closeSheet();
    const parse = pendingParser.value;
    if (!parse || all.some((f) => !f.kind)) return;
    pendingParser.value = undefined;
    if (!canSend || !checkOutboxRoom()) return;
    closeSheet();
    if (matchMedia('(pointer: fine)').matches) setTimeout(() => composerField()?.focus()); // Runs after the sheet restores focus.
    clearCaption();
    sendFiles(conversation, all as PickedFile[], {
      caption: asText(parse(caption.value)),
      documents: documents.value,
      original: mayBeOriginal && original.value,
      once: once.value,
    });
  }, [pendingParser.value, offered.value]); // Sending waits until all files have been inspected.
  useEffect(
    () => () => {
      if (!document.querySelector('.send-form')) offered.value = [];
    },
    [],
  );
  const keys = (e: KeyboardEvent) => {
    if (tools.keys(e)) return;
    if (e.key === 'Enter' && !e.shiftKey && !matchMedia('(pointer: coarse)').matches) submit(e);
  };
  return (
    <Sheet
      title={
        !all.length
          ? t.files
          : all.length === 1 && tiles[0]?.file.type === 'image/gif'
            ? strings.sendGif
            : photos
              ? strings.sendPhotos(all.length)
              : all.length === 1 && tiles.length
                ? strings.sendVideo
                : strings.sendFiles(all.length)
      }
    >
      <form class="form fixed send-form" onSubmit={submit}>
        <div class="scroll">
          {tiles.length > 0 && (
            <ul class={`previews of-${Math.min(tiles.length, 5)}`}>
              {tiles.map((f) => (
                <Preview key={f.file} {...f} />
              ))}
            </ul>
          )}
          <ul>
            {offered.value
              .filter((f) => !tiles.includes(f))
              .map((f) => (
                <PickedFileRow key={f.file} file={f.file} unshown={!documents.value && looksLikeMedia(f.file)} />
              ))}
          </ul>
          {leftOut.value && (
            <p class="small error-text" role="alert">
              {strings.tooMany(mostFiles)}
            </p>
          )}
        </div>
        {(mayShow || mayBeOriginal) && (
          <ul class="rows">
            {mayShow && (documents.value || may(d, 'send_files')) && (
              <Switch
                name={strings.asDocuments}
                on={documents.value}
                set={(on) => {
                  documents.value = on;
                }}
              />
            )}
            {mayBeOriginal && (
              <Switch
                name={t.sendOriginal}
                hint={strings.originalHint}
                on={original.value}
                set={(on) => {
                  original.value = on;
                }}
              />
            )}
            {(mayOnce || once.value) && (
              <Switch
                name={strings.once}
                hint={strings.onceDescription}
                on={once.value}
                set={(on) => {
                  once.value = on;
                }}
              />
            )}
          </ul>
        )}
        {(notOnce || !isAllowed) && (
          <p class="small error-text" role="alert">
            {notOnce ? strings.notOnce : strings.notAllowed}
          </p>
        )}
        <label class="field tall">
          <textarea
            autofocus
            rows={1}
            dir="auto"
            maxLength={longestCaption}
            placeholder={strings.caption}
            aria-label={strings.caption}
            ref={field}
            aria-activedescendant={tools.active}
            value={caption.value.text}
            onInput={(e) => {
              caption.value = applyInput(caption.value, e.currentTarget.value, e.currentTarget.selectionStart);
            }}
            onKeyDown={keys}
          />
        </label>
        {tools.view}
        {!isEncrypted(d.conversation_id) &&
          offered.value.some(({ file }) => file.size > largest.value) &&
          limitHints.render('max_file_bytes')}
        <footer class="form-actions">
          <button
            type="button"
            class="button plain"
            onClick={() => openFilePicker('', true, (files) => void openSendSheet(d, files, false))}
          >
            <Icon name="plus" small />
            {strings.addMore}
          </button>
          <button class="button main" disabled={!canSend} onContextMenu={unformattedMenu(submit)}>
            {t.send}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

function Remove({ file }: { file: File }) {
  const remove = () => {
    document.querySelector<HTMLElement>('.send-form textarea')!.focus();
    offered.value = offered.value.filter((f) => f.file !== file);
  };
  return (
    <button type="button" class="icon" aria-label={strings.remove(file.name)} onClick={remove}>
      <Icon name="x" small />
    </button>
  );
}

function Preview({ file, kind, poster, duration_ms }: Partial<PickedFile> & { file: File }) {
  const src = useObjectUrl(kind === 'image' ? file : poster);
  return (
    <li class="tile">
      {src && <img src={src} alt={file.name} />}
      {kind === 'video' && (
        <span class="pill num">
          {formatPlayTime(duration_ms)}
          <span> · {formatBytes(file.size)}</span>
        </span>
      )}
      <Remove file={file} />
    </li>
  );
}

const PickedFileRow = ({ file, unshown }: { file: File; unshown: boolean }) => (
  <li class="listed">
    <FileRow icon={unfit(file) ? 'warn' : 'file'} name={file.name} description={formatBytes(file.size)} />
    <Remove file={file} />
    {unfit(file) ? (
      <p class="small error-text">{unfit(file)}</p>
    ) : (
      unshown && <p class="small soft">{strings.onlyAsDocument}</p>
    )}
  </li>
);
