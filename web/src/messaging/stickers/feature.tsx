// Links to sticker packs.

import { overlays } from '../../slots/shell.ts';
import { Lazy } from '../../ui/lazy.tsx';

overlays.add(
  (at) =>
    at.at === 'chats' &&
    at.stickers && <Lazy load={() => import('./pack.tsx')} name="StickerPackLink" props={{ id: at.stickers }} quiet />,
);
