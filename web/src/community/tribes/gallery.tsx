// A post's image gallery. The post reserves space for it, so the layout doesn't shift when this module
// loads.

import { itemsOf } from '../../store/message-content.ts';
import type { AttachmentProps } from '../../messaging/files/frame.tsx';
import { uploadProgress, ProgressRing } from '../../messaging/files/common.tsx';
import { Tile } from '../../messaging/files/tile.tsx';
import { uploading } from '../../store/outbox.ts';

export function Gallery({ content, ...carrier }: AttachmentProps) {
  const { sending } = carrier;
  return (
    <>
      {itemsOf(content).map((item, index) => (
        <Tile key={index} item={item} index={index} stop {...carrier} />
      ))}
      {sending && uploading(sending) && !sending.error && (
        <div class="uploading">
          <span class="pill num">{uploadProgress(sending).description}</span>
          <ProgressRing sending={sending} />
        </div>
      )}
    </>
  );
}
