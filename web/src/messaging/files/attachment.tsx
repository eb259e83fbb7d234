// Renders a message's attachments inside the space reserved by frame.tsx.

import { uploading } from '../../store/outbox.ts';
import { AudioFile, isAudioFile } from './audio.tsx';
import { captionOf, itemsOf, layout } from '../../store/message-content.ts';
import { Document, ViewOnceImage } from './document.tsx';
import type { AttachmentProps } from './frame.tsx';
import { uploadProgress, ProgressRing } from './common.tsx';
import { Tile } from './tile.tsx';
import { Voice } from './voice.tsx';

export function Attachment(carrier: AttachmentProps) {
  const { content, conversation, message, sending } = carrier;
  const items = itemsOf(content);
  if (content.voice) return <Voice {...carrier} />;
  if (content.file) return isAudioFile(content) && message ? <AudioFile {...carrier} /> : <Document {...carrier} />;
  if (!items.length) return <ViewOnceImage {...carrier} />;
  return (
    <>
      {layout(items, Boolean(captionOf(content))).rows.map((row, i, all) => (
        <div key={i} class="cells" style={{ flexGrow: all.length > 1 ? 100 / row.ratio : 1 }}>
          {row.cells.map(({ index, ratio }) => (
            <Tile
              key={index}
              item={items[index]!}
              index={index}
              grow={100 * ratio}
              conversation={conversation}
              message={message}
              sending={sending}
            />
          ))}
        </div>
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
