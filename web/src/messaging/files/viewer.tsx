// Full-screen viewer for browsing a conversation's images and videos.

import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { connected, type KithError } from '../../api/socket.ts';
import { throttled } from '../../api/throttle.ts';
import type { FilePlace } from '@kith/sdk/types';
import { authorOf } from '../../store/titles.ts';
import type { LocalMessage } from '@kith/sdk/encryption/engine/api';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { closeSheet, showModal, openOverSheet, openSheet } from '../../ui/sheet.tsx';
import { navigate, toChat } from '../../route.ts';
import type { Message } from '@kith/sdk/log';
import { dialog, nameOf, person } from '../../store/state.ts';
import { useInvalidations } from '../../store/queries.ts';
import { onEvent } from '../../store/sync.ts';
import { formatDateTime, t } from '../../i18n/index.ts';
import { maskSpoilers } from '@kith/sdk/rich-text/spans';
import { isGif, textOf } from '../../store/message-content.ts';
import {
  attachmentPlace,
  download,
  fetchFile,
  isFinal,
  toFileError,
  useFile,
  onFileGone,
  type FileError,
} from './fetch.ts';
import { VideoPlayer } from './video.tsx';
import { saveExpiry } from './view-once.ts';
import { FileErrorLabel, useObjectUrl, useBlur } from './common.tsx';
import { earlier, later, slidesOf, type Slide } from './slides.ts';
import { strings } from './strings.ts';
import { useZoom } from './zoom.ts';
import { fetchMessage } from '../../store/fetch-message.ts';

export const view = (conversation: number, message: Message, index: number) =>
  openSheet(() => (
    <Viewer
      conversation={conversation}
      first={{ message, index, item: slidesOf(message).find((s) => s.index === index)?.item ?? {} }}
    />
  ));

/**
 * SlideSource supplies slides from outside the message history, such as a shared album, and the controls
 * shown below each slide.
 */
interface SlideSource {
  all: () => Promise<Slide[]>;
  below: (slide: Slide) => ComponentChildren;
}

export const viewSlides = (conversation: number, first: Slide, among: SlideSource) =>
  openOverSheet(() => <Viewer conversation={conversation} first={first} among={among} />);

/** viewOnce displays a view-once photo. Call Files.Open first. */
export const viewOnce = (conversation: number, message: Message) =>
  openSheet(() => (
    <Viewer
      conversation={conversation}
      first={{ message, index: 0, item: { image: message.body.content!.image } }}
      once
    />
  ));

const placeOf = (conversation_id: number, { message, item }: Slide, poster?: boolean): FilePlace =>
  attachmentPlace((item.image ?? (poster ? item.video?.poster : item.video))?.media?.ref, conversation_id, message);

/** fileName builds a download name from the message time, because recipients never get the original name. */
function fileName({ message: { at }, index, item }: Slide): string {
  const time = new Date(at - new Date(at).getTimezoneOffset() * 60_000)
    .toISOString()
    .slice(0, 19)
    .replace('T', ' ')
    .replaceAll(':', '-');
  const type = (item.image ?? item.video)?.media?.mime?.split('/')[1] ?? '';
  // In an encrypted chat, the type comes from the sender, who must not be able to choose any extension.
  const extension = /^(png|gif|webp|webm)$/.test(type)
    ? type
    : type === 'quicktime'
      ? 'mov'
      : item.video
        ? 'mp4'
        : 'jpg';
  return `${item.video ? t.video : t.photo} ${time}${index ? ` ${index + 1}` : ''}.${extension}`;
}

/** useSlides tracks the current slide and prefetches its neighbors. */
function useSlides(conversation: number, first: Slide, alone: boolean, among?: SlideSource) {
  const slides = useSignal(alone ? [first] : slidesOf(first.message));
  const shown = useSignal(first);
  const at = slides.value.findIndex((s) => s.message.seq === shown.value.message.seq && s.index === shown.value.index);
  for (const [edge, ask] of [
    [0, earlier],
    [slides.value.length - 1, later],
  ] as const) {
    const seq = !alone && at === edge && connected.value ? shown.value.message.seq : 0;
    useEffect(() => {
      if (!seq) return;
      ask(conversation, seq).then(
        (found) => {
          const fresh = found.filter((f) => !slides.value.some((s) => s.message.seq === f.message.seq));
          slides.value = ask === earlier ? [...fresh, ...slides.value] : [...slides.value, ...fresh];
        },
        () => {},
      ); // On failure, keep the slides already loaded.
    }, [seq]);
  }
  useEffect(() => {
    if (!among) return;
    let here = true;
    const leave = () => {
      if (here) closeSheet();
    };
    const ask = () =>
      among.all().then(
        (all) => (all.some((s) => s.index === shown.value.index) ? (slides.value = all) : leave()),
        (error: KithError) => error.retryable || leave(),
      );
    const stop = onEvent((e) => {
      if (
        e.conversation === conversation &&
        (e.type === 'AccessChanged' ||
          ((e.type === 'AlbumChanged' || e.type === 'PostChanged') && e.body.seq === first.message.seq))
      )
        throttled(ask);
    });
    void ask();
    return () => {
      here = false;
      stop();
    };
  }, []);
  useEffect(
    () =>
      onFileGone((gone) => {
        if (gone(placeOf(conversation, shown.value))) closeSheet();
        slides.value = slides.value.filter((s) => !gone(placeOf(conversation, s)));
      }),
    [],
  );
  const invalidations = useInvalidations(conversation);
  useEffect(() => {
    if (!invalidations || among || !connected.value) return;
    // Deletions may have been missed, so check each slide that is shown from now on.
    let current = true;
    fetchMessage(conversation, shown.value.message.seq).then(
      (message) => current && !message && closeSheet(),
      () => {},
    ); // Retried on reconnect.
    return () => {
      current = false;
    };
  }, [invalidations, shown.value.message.seq, connected.value]);
  return { shown, before: slides.value[at - 1], after: slides.value[at + 1] };
}

function Viewer({
  conversation,
  first,
  once = false,
  among,
}: {
  conversation: number;
  first: Slide;
  once?: boolean;
  among?: SlideSource;
}) {
  const box = useRef<HTMLDialogElement>(null);
  const { shown, before, after } = useSlides(conversation, first, once || Boolean(among), among);
  const unsaved = useSignal<FileError | undefined>(undefined);
  const show = (next?: Slide) => {
    if (next) {
      shown.value = next;
      unsaved.value = undefined;
      zoom.reset();
      box.current!.focus();
    }
  };
  const side = (way: number) => show(way < 0 !== (document.dir === 'rtl') ? before : after);
  const zoom = useZoom((way) => (way ? side(way) : once || closeSheet())); // An accidental swipe must not close a view-once photo.
  useLayoutEffect(() => {
    const uncover = showModal(box.current!);
    box.current!.focus();
    return uncover;
  }, []);
  const { message, item } = shown.value;
  const place = placeOf(conversation, shown.value);
  const d = dialog(conversation);
  const saves = !once && !d?.info?.protected && !(message.body as LocalMessage).ttl_seconds;
  const keys = (e: KeyboardEvent) => {
    const act = {
      ArrowLeft: () => side(-1),
      ArrowRight: () => side(1),
      ...(item.image && { '+': () => zoom.by(1.5), '=': () => zoom.by(1.5), '-': () => zoom.by(1 / 1.5) }),
    }[e.key];
    if (act && !e.ctrlKey && !e.metaKey && !(e.target instanceof HTMLVideoElement)) {
      e.preventDefault();
      act();
    }
  };
  const caption = maskSpoilers(textOf(message.body.content));
  return (
    <dialog
      class="viewer"
      ref={box}
      tabIndex={-1}
      aria-label={isGif(item) ? t.gif : item.video ? t.video : t.photo}
      onKeyDown={keys}
      onContextMenu={(e) => {
        if (!saves) e.preventDefault();
      }}
    >
      <div class="bar">
        <span class="grow" aria-live="polite">
          <b class="truncate" dir="auto">
            {among ? message.by && nameOf(person(message.by)) : d && authorOf(d, message)}
          </b>
          <span class="small truncate">
            {unsaved.value
              ? strings.troubles[unsaved.value]
              : once
                ? strings.once
                : message.at > 0 && formatDateTime(message.at)}
          </span>
        </span>
        {item.image && (
          <>
            <Tool icon="minus" name={strings.zoomOut} act={() => zoom.by(1 / 1.5)} />
            <Tool icon="plus" name={strings.zoomIn} act={() => zoom.by(1.5)} />
          </>
        )}
        {!once && !among && (
          <Tool
            icon="chats"
            name={strings.toMessage}
            act={() => {
              closeSheet();
              navigate(toChat(conversation, message.seq));
            }}
          />
        )}
        {saves && (
          <Tool
            icon="take"
            name={strings.download}
            act={() =>
              download(place, fileName(shown.value)).catch((error) => {
                unsaved.value = toFileError(error);
              })
            }
          />
        )}
        <Tool icon="x" name={t.close} act={closeSheet} />
      </div>
      <div class={zoom.scale > 1 ? 'stage near' : 'stage'} style={zoom.style} {...zoom.on}>
        {once ? (
          <ViewOnceSlide place={place} />
        ) : (
          <SlideView
            key={`${message.seq} ${shown.value.index}`}
            conversation={conversation}
            slide={shown.value}
            near={zoom.scale > 1}
          />
        )}
      </div>
      {before && <Tool icon="back" name={strings.previous} act={() => show(before)} />}
      {after && <Tool icon="next" name={strings.next} act={() => show(after)} />}
      {[before, after].map((s, i) => s && <Preload key={i} place={placeOf(conversation, s, true)} />)}
      {caption && (
        <p class="caption" dir="auto" tabIndex={0}>
          {caption}
        </p>
      )}
      {among?.below(shown.value)}
    </dialog>
  );
}

const Tool = ({ icon, name, act }: { icon: IconName; name: string; act: () => void }) => (
  <button class={`icon to-${icon}`} aria-label={name} title={name} onClick={act}>
    <Icon name={icon} />
  </button>
);

/** Preload fetches an adjacent slide's image into the cache. */
const Preload = ({ place }: { place: FilePlace }) => {
  useFile(place, 'medium');
  return null;
};

/** Size of the medium thumbnail in px. The original is fetched if the image is displayed much larger. */
const medium = 1280;

function SlideView({ conversation, slide, near }: { conversation: number; slide: Slide; near: boolean }) {
  const { image, video } = slide.item;
  const { width = 1, height = 1, media } = image ?? {};
  const side = Math.min(1, innerWidth / width, innerHeight / height) * Math.max(width, height) * devicePixelRatio;
  const place = placeOf(conversation, slide, true);
  const thumbnail = useFile(place, 'medium');
  const whole = useFile(
    place,
    image && thumbnail.url && (near || side > 1.25 * medium || media?.mime === 'image/gif') ? '' : undefined,
  );
  const blur = useBlur(image?.blur);
  if (video) return <VideoPlayer place={placeOf(conversation, slide)} poster={thumbnail.url} />;
  const { trouble } = thumbnail;
  return (
    <>
      <div
        class="viewed"
        role="img"
        aria-label={t.photo}
        style={{ '--ratio': width / height, '--width': `${width}px` }}
      >
        {!isFinal(trouble) &&
          [...new Set([thumbnail.url ?? blur, whole.sharp && whole.url])].map(
            (src) => src && <img key={src} src={src} alt="" draggable={false} />,
          )}
      </div>
      <span role="status">
        {trouble && (!thumbnail.url || trouble !== 'failed') && (
          <button disabled={isFinal(trouble)} onClick={thumbnail.again}>
            <FileErrorLabel trouble={trouble} />
          </button>
        )}
      </span>
    </>
  );
}

/**
 * ViewOnceSlide displays a view-once photo without caching it. It fetches the medium size, because access
 * lasts 1 minute and the original could take longer on a slow network.
 */
function ViewOnceSlide({ place }: { place: FilePlace }) {
  const blob = useSignal<Blob | undefined>(undefined);
  const problem = useSignal<FileError | undefined>(undefined);
  useEffect(() => {
    const stop = new AbortController();
    const get = () =>
      fetchFile(place, 'medium', stop.signal).then(
        (b) => {
          blob.value = b;
          saveExpiry(place, 0);
        },
        (error) => {
          problem.value = toFileError(error);
          if (isFinal(problem.value)) saveExpiry(place, 0);
          else if (!stop.signal.aborted) setTimeout(get, 1000);
        },
      );
    void get();
    return () => stop.abort();
  }, []);
  const src = useObjectUrl(blob.value);
  const description = !problem.value
    ? strings.loading
    : isFinal(problem.value)
      ? strings.opened
      : problem.value === 'failed'
        ? strings.reconnecting
        : strings.troubles[problem.value];
  return src ? (
    <img src={src} alt={t.photo} draggable={false} />
  ) : (
    <span role="status">
      <span class="file-error">{description}</span>
    </span>
  );
}
