// An image, or the poster of a video: in a message, and among the files of a chat.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { AlbumItem, Image } from '../api/types.gen.ts';
import { Icon } from '../ui/icons.tsx';
import { t } from '../i18n/index.ts';
import type { Size } from './cache.ts';
import { isFinal, useFile } from './fetch.ts';
import type { AttachmentProps } from './frame.tsx';
import { formatPlayTime, FileErrorLabel, useBlur, useOutboxUrl } from './common.tsx';
import { strings } from './strings.ts';

/** The small thumbnail has so many px. On a dense screen one of them may cover one and a half. */
const small = 320;
/** Thumbnails do not move. A GIF of at most so many bytes and pixels is fetched whole. */
const [movingBytes, movingPixels] = [5e6, 4e6];

function sizeFor(box: DOMRectReadOnly, { width = 1, height = 1, media }: Image): Size {
  if (media?.mime === 'image/gif' && (media.bytes ?? 0) <= movingBytes && width * height <= movingPixels) return '';
  const side = Math.max(box.width / width, box.height / height) * Math.max(width, height);
  return side * Math.max(1, Math.min(devicePixelRatio, 2) / 1.5) <= small ? 'small' : 'medium';
}

interface Props extends Omit<AttachmentProps, 'content'> {
  item: AlbumItem;
  index: number;
  grow?: number;
  stop?: boolean;
  label?: string;
  open?: () => void;
}

/** Tile has its image while it is less than a screen away. With stop, Tab stops at it. With open, a click does that. */
export function Tile({ item, index, grow, stop, label, open, conversation, message, sending }: Props) {
  const image = item.image ?? item.video?.poster;
  const ref = image?.media?.ref;
  const foreign = message && !(item.image ?? item.video)?.media?.ref?.startsWith('kith-'); // Another app knows what its ref means.
  const ours = message && !foreign && ref?.startsWith('kith-');
  const box = useRef<HTMLButtonElement>(null);
  const size = useSignal<Size | undefined>(undefined);
  const far = useSignal(false); // Then the cache may drop its image.
  useEffect(() => {
    const watch = new IntersectionObserver(
      (seen) => {
        const last = seen.at(-1)!;
        far.value = !last.isIntersecting;
        size.value = last.isIntersecting && image ? sizeFor(last.boundingClientRect, image) : undefined;
      },
      { root: box.current!.closest('.scroll'), rootMargin: '100% 0px' },
    );
    watch.observe(box.current!);
    return () => watch.disconnect();
  }, [ref]);
  const { url, trouble, again } = useFile(
    ours && !far.value ? { ref, conversation_id: conversation, seq: message.seq } : undefined,
    size.value,
  );
  const src = useOutboxUrl(sending, ref) ?? url;
  const blur = useBlur(ours ? image?.blur : undefined); // Only that of an upload was made by the server.
  const troubled = foreign ? 'foreign' : !src && (!item.video || isFinal(trouble)) ? trouble : undefined;
  const name = [item.video ? `${t.video}, ${formatPlayTime(item.video.duration_ms)}` : t.photo, label]
    .filter(Boolean)
    .join(': ');
  const click = async () => {
    if (open && troubled !== 'failed')
      open(); // Also one whose file is gone can be removed there.
    else if (troubled) again();
    else if (message) (await import('./viewer.tsx')).view(conversation, message, index);
  };
  return (
    <button
      class="tile"
      ref={box}
      style={{ flexGrow: grow }}
      tabIndex={stop ? 0 : -1}
      aria-label={troubled ? `${name}: ${strings.troubles[troubled]}` : name}
      aria-disabled={!message || (!open && troubled && troubled !== 'failed')}
      onClick={click}
    >
      {blur && !isFinal(troubled) && <img src={blur} alt="" />}
      {src && <img src={src} alt="" draggable={false} />}
      {troubled ? (
        <FileErrorLabel trouble={troubled} />
      ) : (
        item.video &&
        message && (
          <>
            <span class="pill num">{formatPlayTime(item.video.duration_ms)}</span>
            <span class="ring">
              <Icon name="play" />
            </span>
          </>
        )
      )}
    </button>
  );
}
