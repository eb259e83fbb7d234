// Entry points for stickers. Only this file is in the initial bundle.

import type { Content, FilePlace, Sticker } from '@kith/sdk/types';
import { isHosted } from '../../store/message-content.ts';
import { Lazy } from '../../ui/lazy.tsx';

/** stickerOf returns a message's sticker if this server has its image. */
export const stickerOf = ({ sticker }: Content = {}) => (isHosted(sticker?.media?.ref) ? sticker : undefined);

/** StickerFrame reserves space for a message's sticker. `place` is unset until the message is sent. */
export const StickerFrame = (props: { sticker: Sticker; place?: FilePlace }) => (
  <div class="sticker-frame">
    <Lazy load={() => import('./image.tsx')} name="StickerMessage" props={props} quiet />
  </div>
);
