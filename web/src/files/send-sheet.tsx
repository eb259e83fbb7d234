// Shows the files that the person has offered, and asks how they are to be sent.

import { signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call } from '../api/socket.ts';
import { Icon } from '../ui/icons.tsx';
import { Switch } from '../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../ui/sheet.tsx';
import { begin, draftIn } from '../messages/drafts.ts';
import type { Dialog } from '../store/dialog.ts';
import { bytes, t } from '../i18n/index.ts';
import { Line } from './document.tsx';
import { askFor } from './picker.ts';
import { examine, looksShowable, type Offered } from './inspect.ts';
import { length, useAddress } from './common.tsx';
import { sendFiles } from './send.ts';
import { say } from './strings.ts';

/** So many files are taken at a time: each has a preview. Servers take captions of this length unless they are told otherwise. */
const [mostFiles, longestCaption] = [50, 1024];

/** offered is what the open sheet has. Those that are still being examined have no kind yet. */
const offered = signal<readonly (Offered | { file: File; kind?: undefined })[]>([]);
const leftOut = signal(false);
/** largest is the server's limit, when it has said it. */
const largest = signal(Infinity);

/** offer opens the sheet, or adds to the one that is open. */
export async function offer(dialog: Dialog, files: File[], documents: boolean) {
  if (!document.querySelector('.offered')) {
    offered.value = [];
    openSheet(() => <Offer dialog={dialog} asDocuments={documents} />);
    call('Files.List', { limit: 1 }).then(
      (r) => {
        largest.value = r.max_file_bytes || Infinity;
      },
      () => {},
    ); // Otherwise the upload finds out.
  }
  const taken = files.slice(0, mostFiles - offered.value.length);
  leftOut.value = taken.length < files.length;
  offered.value = [...offered.value, ...taken.map((file) => ({ file }))];
  for (const file of taken) {
    const found = await examine(file);
    offered.value = offered.value.map((f) => (f.file === file ? found : f));
  }
}

const unfit = (file: File) =>
  !file.size ? say.empty : file.size > largest.value ? say.tooLarge(bytes(largest.value)) : '';

function Offer({ dialog: d, asDocuments }: { dialog: Dialog; asDocuments: boolean }) {
  const conversation = d.conversation_id!;
  const draft = draftIn(conversation).text ?? '';
  const drafted = draft.length <= longestCaption; // What was begun becomes the caption.
  const [caption, documents, once, asked] = [
    useSignal(drafted ? draft : ''),
    useSignal(asDocuments),
    useSignal(false),
    useSignal(false),
  ];
  const all = offered.value.filter((f) => !unfit(f.file));
  const tiles = all.filter((f) => !documents.value && (f.kind ? f.kind !== 'document' : looksShowable(f.file)));
  const photos = tiles.length === all.length && all.every((f) => f.file.type.startsWith('image/'));
  const mayOnce = photos && all.length === 1 && Boolean(d.peer || (d.info?.type === 'GROUP' && !d.info.large));
  const notOnce = once.value && !mayOnce; // Only the person takes that wish back.
  useEffect(() => {
    if (!offered.value.length) closeSheet();
    if (!asked.value || all.some((f) => !f.kind)) return;
    asked.value = false;
    if (!all.length || notOnce) return;
    closeSheet();
    if (matchMedia('(pointer: fine)').matches) setTimeout(() => document.getElementById('write')?.focus()); // After the sheet has given the focus back.
    if (drafted) begin(conversation, { text: '', entities: [] });
    sendFiles(conversation, all as Offered[], {
      caption: caption.value.trim(),
      documents: documents.value,
      once: once.value,
    });
  }, [asked.value, offered.value]); // Who sends before all files are examined waits for that.
  useEffect(
    () => () => {
      if (!document.querySelector('.offered')) offered.value = [];
    },
    [],
  );
  const keys = (e: KeyboardEvent) => {
    if (e.key === 'Enter' && !e.shiftKey && !e.isComposing && !matchMedia('(pointer: coarse)').matches) {
      e.preventDefault();
      asked.value = true;
    }
  };
  return (
    <Sheet
      title={
        !all.length
          ? t.files
          : photos
            ? say.sendPhotos(all.length)
            : all.length === 1 && tiles.length
              ? say.sendVideo
              : say.sendFiles(all.length)
      }
    >
      <form
        class="form fixed offered"
        onSubmit={(e) => {
          e.preventDefault();
          asked.value = true;
        }}
      >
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
                <Listed key={f.file} file={f.file} unshown={!documents.value && looksShowable(f.file)} />
              ))}
          </ul>
          {tiles.some((f) => f.file.type === 'video/webm') && <p class="small soft">{say.filmAsItIs}</p>}
          {leftOut.value && (
            <p class="small wrong" role="alert">
              {say.tooMany(mostFiles)}
            </p>
          )}
        </div>
        {(once.value || all.some((f) => f.kind !== 'document')) && (
          <ul class="rows">
            <Switch
              name={say.asDocuments}
              hint={say.asDocumentsSays}
              on={documents.value}
              set={(on) => {
                documents.value = on;
              }}
            />
            {(mayOnce || once.value) && (
              <Switch
                name={say.once}
                hint={say.onceSays}
                on={once.value}
                set={(on) => {
                  once.value = on;
                }}
              />
            )}
          </ul>
        )}
        {notOnce && (
          <p class="small wrong" role="alert">
            {say.notOnce}
          </p>
        )}
        <label class="field tall">
          <textarea
            autofocus
            rows={1}
            dir="auto"
            maxLength={longestCaption}
            placeholder={say.caption}
            aria-label={say.caption}
            value={caption.value}
            onInput={(e) => {
              caption.value = e.currentTarget.value;
            }}
            onKeyDown={keys}
          />
        </label>
        <footer class="ends">
          <button
            type="button"
            class="button plain"
            onClick={() => askFor('', true, (files) => void offer(d, files, false))}
          >
            <Icon name="plus" small />
            {say.addMore}
          </button>
          <button class="button main" disabled={!all.length || notOnce}>
            {t.send}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

function Remove({ file }: { file: File }) {
  const remove = () => {
    document.querySelector<HTMLElement>('.offered textarea')!.focus();
    offered.value = offered.value.filter((f) => f.file !== file);
  };
  return (
    <button type="button" class="icon" aria-label={say.remove(file.name)} onClick={remove}>
      <Icon name="x" small />
    </button>
  );
}

function Preview({ file, kind, poster, duration_ms }: Partial<Offered> & { file: File }) {
  const src = useAddress(kind === 'picture' ? file : poster);
  return (
    <li class="tile">
      {src && <img src={src} alt={file.name} />}
      {kind === 'film' && (
        <span class="pill num">
          {length(duration_ms)}
          <span> · {bytes(file.size)}</span>
        </span>
      )}
      <Remove file={file} />
    </li>
  );
}

const Listed = ({ file, unshown }: { file: File; unshown: boolean }) => (
  <li class="listed">
    <Line icon={unfit(file) ? 'warn' : 'file'} name={file.name} says={bytes(file.size)} />
    <Remove file={file} />
    {unfit(file) ? <p class="small wrong">{unfit(file)}</p> : unshown && <p class="small soft">{say.onlyAsDocument}</p>}
  </li>
);
