// The sticker picker: recent stickers, followed by every installed pack.

import { useEffect } from 'preact/hooks';
import { connected } from '../../api/socket.ts';
import type { Sticker, StickerPack } from '@kith/sdk/types';
import { t } from '../../i18n/index.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { Icon } from '../../ui/icons.tsx';
import { closeMenu } from '../../ui/menu.tsx';
import { StickerImage, useNearViewport } from './image.tsx';
import { openEditor, openPack } from './pack.tsx';
import { isBuiltin, library, sendSticker, titleOf, usePack } from './state.ts';
import { strings } from './strings.ts';

/** Stickers per row. Must match the stylesheet. */
const columns = 4;

type Choose = (sticker: Sticker) => void;

/** StickerPicker offers only the built-in pack in encrypted chats, where the server cannot grant access to other images. */
export function StickerPicker({ conversation }: { conversation: number }) {
  useEffect(() => library.refresh(), []); // Changes to other users' packs cause no event.
  const choose: Choose = (sticker) => {
    closeMenu();
    sendSticker(conversation, sticker);
  };
  const builtinOnly = isEncrypted(conversation);
  const packs = library.value.packs?.filter((pack) => !builtinOnly || isBuiltin(pack)) ?? [];
  const recent = builtinOnly ? [] : (library.value.recent ?? []);
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: handles events that bubble from its buttons
    <div class="sticker-picker" onKeyDown={moveFocusInGrid}>
      <header>
        <nav class="scroll" aria-label={strings.packs}>
          {packs.map((pack) => (
            <button
              key={pack.pack_id}
              type="button"
              class="icon"
              title={titleOf(pack)}
              aria-label={titleOf(pack)}
              onClick={() => document.getElementById(`pack-${pack.pack_id}`)?.scrollIntoView()}
            >
              {pack.stickers?.[0] ? <StickerImage sticker={pack.stickers[0]} /> : <Icon name="sticker" />}
            </button>
          ))}
        </nav>
        <button type="button" class="button little" onClick={() => openEditor({})}>
          <Icon name="plus" small />
          {strings.newPack}
        </button>
      </header>
      <div class="scroll">
        {!packs.length && <p class="soft small pad">{connected.value ? t.loading : strings.offline}</p>}
        {recent.length > 0 && (
          <section aria-label={t.usedLast}>
            <header>
              <b class="grow truncate">{t.usedLast}</b>
              <button type="button" onClick={() => void library.mutate('Stickers.ClearRecent', {})}>
                {strings.clear}
              </button>
            </header>
            <Grid stickers={recent} count={recent.length} choose={choose} />
          </section>
        )}
        {packs.map((pack) => (
          <PackSection key={pack.pack_id} summary={pack} choose={choose} />
        ))}
      </div>
    </div>
  );
}

/** PackSection fetches a pack's stickers when it scrolls into view. */
function PackSection({ summary, choose }: { summary: StickerPack; choose: Choose }) {
  const id = summary.pack_id!;
  const [box, near] = useNearViewport();
  const { pack = summary } = usePack(id, near);
  return (
    <section ref={box} id={`pack-${id}`} aria-label={titleOf(pack)}>
      <header>
        <b class="grow truncate" dir="auto">
          {titleOf(pack)}
        </b>
        {!isBuiltin(pack) && (
          <button type="button" onClick={() => openPack(id)}>
            {strings.viewPack}
          </button>
        )}
      </header>
      <Grid stickers={pack.stickers ?? []} count={pack.sticker_count ?? 0} choose={choose} />
    </section>
  );
}

/** Grid reserves space for `count` stickers, so that the list does not shift when a pack loads. */
const Grid = ({ stickers, count, choose }: { stickers: Sticker[]; count: number; choose: Choose }) => (
  <div class="sticker-grid" style={{ aspectRatio: `${columns} / ${Math.ceil(count / columns)}` }}>
    {stickers.map((sticker) => (
      <button key={sticker.media!.ref} type="button" onClick={() => choose(sticker)}>
        <StickerImage sticker={sticker} />
      </button>
    ))}
  </div>
);

function moveFocusInGrid(event: KeyboardEvent) {
  const step = { ArrowDown: columns, ArrowUp: -columns, ArrowRight: 1, ArrowLeft: -1 }[event.key];
  if (!step) return;
  event.preventDefault();
  const all = [...(event.currentTarget as HTMLElement).querySelectorAll<HTMLElement>('.sticker-grid button')];
  const current = all.indexOf(document.activeElement as HTMLElement);
  all[current < 0 ? 0 : current + step]?.focus();
}
