// Renders sticker images, which load as they scroll into view.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { FilePlace, Sticker } from '@kith/sdk/types';
import { isFinal, useFile } from '../files/fetch.ts';
import { previewText } from '../../components/text/preview.ts';
import { Icon } from '../../ui/icons.tsx';
import { strings } from './strings.ts';
import './stickers.css';

/** useNearViewport returns a ref, and whether its element is in or near the visible part of its list. */
export function useNearViewport() {
  const box = useRef<HTMLElement>(null);
  const near = useSignal(false);
  useEffect(() => {
    const observer = new IntersectionObserver(
      (entries) => {
        near.value = entries.at(-1)!.isIntersecting;
      },
      { root: box.current!.closest('.scroll'), rootMargin: '50%' },
    );
    observer.observe(box.current!);
    return () => observer.disconnect();
  }, []);
  return [box, near.value] as const;
}

interface Props {
  sticker: Sticker;
  place?: FilePlace; // The message that contains the sticker. Without it, the sticker must be in a pack.
}

/** StickerImage fits a sticker into a square. It shows the sticker's emoji if the download fails. */
export function StickerImage({ sticker, place }: Props) {
  const [box, near] = useNearViewport();
  const ref = sticker.media?.ref;
  const builtin = sticker.pack === 'builtin'; // One download serves the picker and all messages.
  // Thumbnails are still. The server limits the size of the original only for a sticker in a pack.
  const moves = place && sticker.pack && !matchMedia('(prefers-reduced-motion: reduce)').matches;
  const size = moves && !builtin ? '' : place || builtin ? 'medium' : 'small';
  const cached = useFile({ ref }, undefined).url; // The picker's copy avoids a flicker after sending.
  const { url = cached, trouble } = useFile(builtin ? { ref } : { ...place, ref }, near ? size : undefined);
  const gone = isFinal(trouble);
  return (
    <span
      ref={box}
      class="sticker-image"
      role="img"
      aria-label={gone ? strings.unavailable : previewText({ content: { sticker } })}
    >
      {gone ? (
        <span class="small soft">{strings.unavailable}</span>
      ) : url ? (
        <img src={url} alt="" draggable={false} />
      ) : (
        trouble && (sticker.emoji || <Icon name="sticker" />)
      )}
    </span>
  );
}

/** StickerMessage renders the sticker of a message. Clicking it opens its pack. */
export function StickerMessage(props: Props) {
  const { pack } = props.sticker;
  if (!pack) return <StickerImage {...props} />;
  return (
    <button
      type="button"
      tabIndex={-1}
      aria-haspopup="dialog"
      onClick={async () => (await import('./pack.tsx')).openPack(pack)}
    >
      <StickerImage {...props} />
    </button>
  );
}
