// Image and video thumbnails, used in messages and in the shared files grid.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { AlbumItem, Image, Video } from '@kith/sdk/types';
import { engine } from '../../store/encryption.ts';
import { Icon } from '../../ui/icons.tsx';
import type { Message } from '@kith/sdk/log';
import { lastError } from '../../store/outbox.ts';
import { t } from '../../i18n/index.ts';
import type { Size } from './cache.ts';
import { attachmentPlace, isFinal, loadFile, toFileError, useFile } from './fetch.ts';
import type { AttachmentProps } from './frame.tsx';
import { formatPlayTime } from '../../i18n/play-time.ts';
import { FileErrorLabel, fileErrorText, useBlur, useOutboxUrl } from './common.tsx';
import { isEncryptedFile, isGif, isHosted, itemsOf, maxPlayedBytes } from '../../store/message-content.ts';
import { isCovered } from './slides.ts';
import { strings } from './strings.ts';

/** Size of the small thumbnail in px. High-density screens may upscale it by 1.5. */
const small = 320;
/** Thumbnails are static, so a GIF of up to this many pixels is fetched in full to keep its animation. */
const maxPlayedPixels = 4e6;

const allowsMotion = () => !matchMedia('(prefers-reduced-motion: reduce)').matches;

/** isInlineVideo reports whether a tile shows the video itself: a small one that is an animation or has no poster. */
const isInlineVideo = (video?: Video) =>
  video && (video.animation || !video.poster) && (video.media?.bytes ?? 0) <= maxPlayedBytes;

function sizeFor(box: DOMRectReadOnly, { width = 1, height = 1, media }: Image): Size {
  const isSmall = (media?.bytes ?? 0) <= maxPlayedBytes && width * height <= maxPlayedPixels;
  if (media?.mime === 'image/gif' && isSmall && allowsMotion()) return '';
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

/**
 * Tile shows a thumbnail, loaded only while it is within one screen of the viewport. `stop` makes it a tab
 * stop, and `open` overrides the click action.
 */
export function Tile({ item, index, grow, stop, label, open, conversation, message: sent, sending }: Props) {
  const isQueued = sending?.parts?.some((part) => part.as === (item.image ?? item.video)?.media?.ref);
  const message = isQueued ? undefined : sent; // An edit can mix new files with sent ones.
  const clip =
    message && isInlineVideo(item.video) && !isEncryptedFile(item.video?.media?.ref) ? item.video : undefined;
  const loops = clip?.animation && allowsMotion();
  const image = item.image ?? item.video?.poster;
  const ref = (clip ?? image)?.media?.ref;
  const foreign = message && !isHosted((item.image ?? item.video)?.media?.ref); // The file is hosted by another app.
  const ours = message && !foreign && isHosted(ref);
  const covered = isCovered(message);
  const box = useRef<HTMLButtonElement>(null);
  const size = useSignal<Size | undefined>(undefined);
  const far = useSignal(false); // Tiles far off screen release their cache entry.
  useEffect(() => {
    const watch = new IntersectionObserver(
      (seen) => {
        const last = seen.at(-1)!;
        far.value = !last.isIntersecting;
        size.value = far.value ? undefined : clip ? '' : image && sizeFor(last.boundingClientRect, image);
      },
      { root: box.current!.closest('.scroll'), rootMargin: '100% 0px' },
    );
    watch.observe(box.current!);
    return () => watch.disconnect();
  }, [ref]);
  const { url, trouble, again } = useFile(
    ours && !far.value && !covered ? attachmentPlace(ref, conversation, message) : undefined,
    size.value,
  );
  const src = useOutboxUrl(sending, ref) ?? url;
  const blur = useBlur(ours ? image?.blur : undefined);
  const troubled = foreign ? 'foreign' : !src && (!item.video || isFinal(trouble)) ? trouble : undefined;
  const name = [
    isGif(item) ? t.gif : item.video ? `${t.video}, ${formatPlayTime(item.video.duration_ms)}` : t.photo,
    label,
    covered && strings.uncover,
  ]
    .filter(Boolean)
    .join(': ');
  const click = async () => {
    if (open && troubled !== 'failed')
      open(); // Open even if the file is gone, so that the user can remove the item.
    else if (troubled) again();
    else if (covered) await uncover(conversation, message!, index);
    else if (message) (await import('./viewer.tsx')).view(conversation, message, index);
  };
  return (
    <button
      class="tile"
      ref={box}
      style={{ flexGrow: grow }}
      tabIndex={stop ? 0 : -1}
      aria-label={troubled ? `${name}: ${fileErrorText(troubled)}` : name}
      aria-disabled={!message || (!open && troubled && troubled !== 'failed')}
      onClick={click}
    >
      {blur && !isFinal(troubled) && <img src={blur} alt="" />}
      {src &&
        (clip ? (
          <video src={src} autoplay={loops} loop muted playsInline />
        ) : (
          <img src={src} alt="" draggable={false} />
        ))}
      {troubled ? (
        <FileErrorLabel trouble={troubled} />
      ) : covered ? (
        <span class="file-error">
          <Icon name="hourglass" />
          <span>{strings.uncover}</span>
        </span>
      ) : loops || (item.image && isGif(item)) ? (
        <span class="pill">{t.gif}</span>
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

/** uncover shows a covered message. It downloads the files first, so that a slow network does not use up the timer. */
async function uncover(conversation_id: number, message: Message, index: number) {
  const load = ({ image, video }: AlbumItem) =>
    loadFile({ ref: (image ?? video)?.media?.ref, conversation_id, seq: message.seq });
  try {
    const [{ view }] = await Promise.all([import('./viewer.tsx'), ...itemsOf(message.body.content).map(load)]);
    await engine.open(conversation_id, message.seq);
    view(conversation_id, message, index);
  } catch (error) {
    lastError.value = strings.troubles[toFileError(error)];
  }
}
