// The sheet that creates or edits a sticker pack. New images are uploaded when the user saves.

import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import { randomId } from '../../api/session.ts';
import { connected, type KithError } from '../../api/socket.ts';
import type { StickerPack } from '@kith/sdk/types';
import { useObjectUrl } from '../files/common.tsx';
import { openFilePicker } from '../../components/file-picker.ts';
import { enqueueWithFiles, type AddFile } from '../files/send.ts';
import { t } from '../../i18n/index.ts';
import { Picker as EmojiPicker, prepare as prepareEmoji } from '../../components/emoji/picker.tsx';
import { Icon } from '../../ui/icons.tsx';
import { Sheet } from '../../ui/sheet.tsx';
import { StickerImage } from './image.tsx';
import { toStickerImage } from './scale.ts';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import { strings } from './strings.ts';

/** The server's limits on a pack. */
const maxTitleChars = 64;
const maxStickers = 120;

/** Item is a sticker in the editor. A new one has a `blob` and a placeholder `ref`. */
interface Item {
  ref: string;
  emoji?: string;
  blob?: Blob;
}

/** PackEditor creates the pack if it has no ID. It calls `done` after saving, unless it was closed. */
export function PackEditor({ pack, done }: { pack: StickerPack; done: (id: string) => void }) {
  const form = useRef<HTMLFormElement>(null);
  const draft = `pack ${pack.pack_id ?? 'new'}`;
  const title = useDraft(draft, 'title', pack.title ?? '', true);
  const items = useDraft<Item[]>(
    draft,
    'items',
    pack.stickers?.map(({ media, emoji }) => ({ ref: media!.ref!, emoji })) ?? [],
    true,
  );
  const choosingEmoji = useSignal<Item | undefined>(undefined);
  const busy = useSignal<'' | 'preparing' | 'saving'>('');
  const errors = useSignal<string[]>([]);

  const addImages = async (files: File[]) => {
    [busy.value, errors.value] = ['preparing', []];
    form.current?.dispatchEvent(new Event('input', { bubbles: true })); // Stops backdrop clicks from closing the sheet.
    for (const file of files) {
      if (items.value.length === maxStickers) {
        errors.value = [...errors.value, strings.packFull(maxStickers)];
        break;
      }
      try {
        const { blob, warning } = await toStickerImage(file);
        if (warning) errors.value = [...errors.value, warning];
        items.value = [...items.value, { ref: randomId(), blob }];
      } catch (error) {
        errors.value = [...errors.value, (error as Error).message];
      }
    }
    busy.value = '';
  };
  /** moveEarlier moves a sticker back by one place. The first sticker becomes the last. */
  const moveEarlier = (index: number, button: HTMLElement) => {
    const next = items.value.filter((_, i) => i !== index);
    next.splice(index ? index - 1 : next.length, 0, items.value[index]!);
    items.value = next;
    requestAnimationFrame(() => button.focus()); // An element loses the focus when it moves.
  };
  const save = async (e: Event) => {
    e.preventDefault();
    [busy.value, errors.value] = ['saving', []];
    try {
      const id = await submitDraft(draft, savePack(pack.pack_id, title.value, items.value));
      if (form.current) done(id);
    } catch (error) {
      [busy.value, errors.value] = ['', [(error as KithError).message]];
    }
  };

  const heading = pack.pack_id ? strings.editPack : strings.newPack;
  if (choosingEmoji.value) {
    const choose = (emoji: string) => {
      items.value = items.value.map((item) => (item === choosingEmoji.value ? { ...item, emoji } : item));
      choosingEmoji.value = undefined;
    };
    const cancel = (e: Event) => {
      e.preventDefault(); // Esc must not close the sheet and discard the pack.
      choosingEmoji.value = undefined;
    };
    return (
      <Sheet title={heading}>
        <div
          class="sticker-emoji"
          ref={focusOnMount}
          tabIndex={-1}
          onKeyDownCapture={(e) => e.key === 'Escape' && cancel(e)}
        >
          <EmojiPicker choose={choose} />
        </div>
        <footer class="form-actions">
          <button class="button" onClick={cancel}>
            {t.cancel}
          </button>
        </footer>
      </Sheet>
    );
  }

  const disabled = Boolean(busy.value);
  return (
    <Sheet title={heading}>
      <form ref={form} id="sticker-pack" class="form scroll sticker-editor" onSubmit={(e) => void save(e)}>
        <label class="field">
          <input
            required
            autofocus
            dir="auto"
            maxLength={maxTitleChars}
            placeholder={strings.packName}
            aria-label={strings.packName}
            readOnly={busy.value === 'saving'}
            value={title.value}
            onInput={(e) => {
              title.value = e.currentTarget.value;
            }}
          />
        </label>
        <p class="small soft">{strings.editorHint}</p>
        <button
          type="button"
          class="button"
          disabled={disabled}
          onClick={() => openFilePicker('image/*', true, (files) => void addImages(files))}
        >
          <Icon name="photo" small />
          {strings.addImages}
        </button>
        {errors.value.map((error, i) => (
          <p key={i} class="small" role="alert">
            {error}
          </p>
        ))}
        <ul>
          {items.value.map((item, i) => (
            <li key={item.ref}>
              {item.blob ? <NewImage blob={item.blob} /> : <StickerImage sticker={{ media: { ref: item.ref } }} />}
              <button
                type="button"
                class="icon sticker-move"
                disabled={disabled || items.value.length === 1}
                aria-label={i ? strings.moveEarlier(i + 1) : strings.moveToEnd}
                onClick={(e) => moveEarlier(i, e.currentTarget)}
              >
                <Icon name="back" small />
              </button>
              <button
                type="button"
                class="icon"
                disabled={disabled}
                aria-label={strings.emojiFor(i + 1)}
                onClick={async () => {
                  await prepareEmoji();
                  choosingEmoji.value = item;
                }}
              >
                {item.emoji || <Icon name="smile" small />}
              </button>
              <button
                type="button"
                class="icon"
                disabled={disabled}
                aria-label={strings.removeSticker(i + 1)}
                onClick={() => {
                  items.value = items.value.filter((other) => other !== item);
                }}
              >
                <Icon name="bin" small />
              </button>
            </li>
          ))}
        </ul>
      </form>
      <footer class="form-actions">
        <span class="small soft grow" role="status">
          {busy.value === 'saving' && !connected.value ? strings.savedWhenOnline : busy.value && strings[busy.value]}
        </span>
        <button class="button main" form="sticker-pack" disabled={disabled || !items.value.length}>
          {pack.pack_id ? t.save : t.create}
        </button>
      </footer>
    </Sheet>
  );
}

const focusOnMount = (element: HTMLElement | null) => element?.focus();

const NewImage = ({ blob }: { blob: Blob }) => (
  <span class="sticker-image">
    <img src={useObjectUrl(blob)} alt={t.sticker} />
  </span>
);

/** savePack uploads the new images, creates or updates the pack, and returns its ID. */
async function savePack(pack_id: string | undefined, title: string, items: Item[]): Promise<string> {
  const stickers = (add: AddFile) =>
    items.map(({ ref, emoji, blob }) => ({
      ref: blob ? add(blob, blob.type.replace('image/', 'sticker.')).ref : ref,
      emoji,
    }));
  if (!pack_id)
    return (await enqueueWithFiles('Stickers.CreatePack', (add) => ({ title, stickers: stickers(add) }))).pack_id!;
  await enqueueWithFiles('Stickers.UpdatePack', (add) => ({ pack_id, title, stickers: stickers(add) }));
  return pack_id;
}
