// Entry points for stickers. Only this file is in the initial bundle.

import type { Content, FilePlace, Sticker } from '@kith/sdk/types';
import { isHosted } from '../../store/message-content.ts';
import { t } from '../../i18n/index.ts';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { menuPosition, type MenuPosition } from '../../ui/menu.tsx';

/** stickerOf returns a message's sticker if this server has its image. */
export const stickerOf = ({ sticker }: Content = {}) => (isHosted(sticker?.media?.ref) ? sticker : undefined);

/** StickerFrame reserves space for a message's sticker. `place` is unset until the message is sent. */
export const StickerFrame = (props: { sticker: Sticker; place?: FilePlace }) => (
  <div class="sticker-frame">
    <Lazy load={() => import('./image.tsx')} name="StickerMessage" props={props} quiet />
  </div>
);

export const pickSticker = async (at: MenuPosition, conversation: number) =>
  (await import('./picker.tsx')).openPicker(at, conversation);

export const StickerButton = ({ conversation }: { conversation: number }) => (
  <button
    type="button"
    class="icon"
    title={t.stickers}
    aria-label={t.stickers}
    aria-haspopup="dialog"
    onClick={(e) => void pickSticker(menuPosition(e), conversation)}
  >
    <Icon name="sticker" />
  </button>
);
