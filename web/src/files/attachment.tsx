// What fills the room of a message's files.

import { uploading } from '../store/outbox.ts';
import { captionOf, itemsOf, layout } from './content.ts';
import { Document, Once } from './document.tsx';
import type { Carrier } from './frame.tsx';
import { howFar, Ring } from './common.tsx';
import { Tile } from './tile.tsx';
import { Voice } from './voice.tsx';

export function Inside(carrier: Carrier) {
  const { content, conversation, message, sending } = carrier;
  const items = itemsOf(content);
  if (!items.length)
    return content.voice ? <Voice {...carrier} /> : content.image ? <Once {...carrier} /> : <Document {...carrier} />;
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
      {sending && uploading(sending) && !sending.refused && (
        <div class="going">
          <span class="pill num">{howFar(sending).says}</span>
          <Ring sending={sending} />
        </div>
      )}
    </>
  );
}
