// A picture or a film on the whole screen, from where the person goes through the others of the conversation.

import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { open, type Refused } from '../api/socket.ts';
import { paced } from '../api/throttle.ts';
import type { FilePlace } from '../api/types.gen.ts';
import { authorOf } from '../dialogs/list.tsx';
import { Icon, type IconName } from '../ui/icons.tsx';
import { closeSheet, cover, openSheet } from '../ui/sheet.tsx';
import { go, toChat } from '../route.ts';
import type { Message } from '../store/log.ts';
import { dialog, nameOf, person } from '../store/state.ts';
import { hear } from '../store/sync.ts';
import { moment, t } from '../i18n/index.ts';
import { captionOf } from './content.ts';
import { download, fetchFile, isFinal, troubleOf, useFile, whenGone, type Trouble } from './fetch.ts';
import { Film } from './video.tsx';
import { noteEnd } from './view-once.ts';
import { Troubled, useAddress, useBlur } from './common.tsx';
import { earlier, later, slidesOf, type Slide } from './slides.ts';
import { say } from './strings.ts';
import { useZoom } from './zoom.ts';

export const view = (conversation: number, message: Message, index: number) =>
  openSheet(() => (
    <Viewer
      conversation={conversation}
      first={{ message, index, item: slidesOf(message).find((s) => s.index === index)?.item ?? {} }}
    />
  ));

/** Among are pictures that are not in messages, such as those of an album, with what can be done about each. */
interface Among {
  all: () => Promise<Slide[]>;
  below: (slide: Slide) => ComponentChildren;
}

export const viewAmong = (conversation: number, first: Slide, among: Among) =>
  openSheet(() => <Viewer conversation={conversation} first={first} among={among} />);

/** viewOnce shows a picture that the person has just opened. */
export const viewOnce = (conversation: number, message: Message) =>
  openSheet(() => (
    <Viewer
      conversation={conversation}
      first={{ message, index: 0, item: { image: message.body.content!.image } }}
      once
    />
  ));

const placeOf = (conversation_id: number, { message, item }: Slide, poster?: boolean): FilePlace => ({
  ref: (item.image ?? (poster ? item.video?.poster : item.video))?.media?.ref,
  conversation_id,
  seq: message.seq,
});

/** fileName is what a picture or a film is saved as. Only its sender knows what it was called. */
function fileName({ message: { at }, index, item }: Slide): string {
  const time = new Date(at - new Date(at).getTimezoneOffset() * 60_000)
    .toISOString()
    .slice(0, 19)
    .replace('T', ' ')
    .replaceAll(':', '-');
  const type = (item.image ?? item.video)?.media?.mime?.split('/')[1] ?? '';
  return `${item.video ? t.video : t.photo} ${time}${index ? ` ${index + 1}` : ''}.${{ jpeg: 'jpg', quicktime: 'mov' }[type] ?? type}`;
}

/** useSlides has the neighbours of the one that is shown before the person asks for them. */
function useSlides(conversation: number, first: Slide, alone: boolean, among?: Among) {
  const slides = useSignal(alone ? [first] : slidesOf(first.message));
  const shown = useSignal(first);
  const at = slides.value.findIndex((s) => s.message.seq === shown.value.message.seq && s.index === shown.value.index);
  for (const [edge, ask] of [
    [0, earlier],
    [slides.value.length - 1, later],
  ] as const) {
    const seq = !alone && at === edge && open.value ? shown.value.message.seq : 0;
    useEffect(() => {
      if (!seq) return;
      ask(conversation, seq).then(
        (found) => {
          const fresh = found.filter((f) => !slides.value.some((s) => s.message.seq === f.message.seq));
          slides.value = ask === earlier ? [...fresh, ...slides.value] : [...slides.value, ...fresh];
        },
        () => {},
      ); // What is here can be seen.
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
        (no: Refused) => no.passing || leave(),
      );
    const stop = hear((e) => {
      if (
        e.conversation === conversation &&
        (e.type === 'AccessChanged' ||
          ((e.type === 'AlbumChanged' || e.type === 'PostChanged') && e.body.seq === first.message.seq))
      )
        paced(ask);
    });
    void ask();
    return () => {
      here = false;
      stop();
    };
  }, []);
  useEffect(
    () =>
      whenGone((gone) => {
        if (gone(placeOf(conversation, shown.value))) closeSheet();
        slides.value = slides.value.filter((s) => !gone(placeOf(conversation, s)));
      }),
    [],
  );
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
  among?: Among;
}) {
  const box = useRef<HTMLDialogElement>(null);
  const { shown, before, after } = useSlides(conversation, first, once || Boolean(among), among);
  const unsaved = useSignal<Trouble | undefined>(undefined);
  const show = (next?: Slide) => {
    if (next) {
      shown.value = next;
      unsaved.value = undefined;
      zoom.reset();
      box.current!.focus();
    }
  };
  const side = (way: number) => show(way < 0 !== (document.dir === 'rtl') ? before : after);
  const zoom = useZoom((way) => (way ? side(way) : once || closeSheet())); // A slip of the finger must not end the only look.
  useLayoutEffect(() => {
    const uncover = cover(box.current!);
    box.current!.focus();
    return uncover;
  }, []);
  const { message, item } = shown.value;
  const place = placeOf(conversation, shown.value);
  const d = dialog(conversation);
  const saves = !once && !d?.info?.protected;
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
  const caption = captionOf(message.body.content);
  return (
    <dialog
      class="viewer"
      ref={box}
      tabIndex={-1}
      aria-label={item.video ? t.video : t.photo}
      onKeyDown={keys}
      onContextMenu={(e) => {
        if (!saves) e.preventDefault();
      }}
    >
      <div class="bar">
        <span class="grow" aria-live="polite">
          <b class="cut" dir="auto">
            {among ? nameOf(person(message.by!)) : d && authorOf(d, message)}
          </b>
          <span class="small cut">
            {unsaved.value ? say.troubles[unsaved.value] : once ? say.once : moment(message.at)}
          </span>
        </span>
        {item.image && (
          <>
            <Tool icon="minus" name={say.zoomOut} act={() => zoom.by(1 / 1.5)} />
            <Tool icon="plus" name={say.zoomIn} act={() => zoom.by(1.5)} />
          </>
        )}
        {!once && !among && (
          <Tool
            icon="chats"
            name={say.toMessage}
            act={() => {
              closeSheet();
              go(toChat(conversation, message.seq));
            }}
          />
        )}
        {saves && (
          <Tool
            icon="take"
            name={say.download}
            act={() =>
              download(place, fileName(shown.value)).catch((no) => {
                unsaved.value = troubleOf(no);
              })
            }
          />
        )}
        <Tool icon="x" name={t.close} act={closeSheet} />
      </div>
      <div class={zoom.scale > 1 ? 'stage near' : 'stage'} style={zoom.style} {...zoom.on}>
        {once ? (
          <Fleeting place={place} />
        ) : (
          <Shown
            key={`${message.seq} ${shown.value.index}`}
            conversation={conversation}
            slide={shown.value}
            near={zoom.scale > 1}
          />
        )}
      </div>
      {before && <Tool icon="back" name={say.previous} act={() => show(before)} />}
      {after && <Tool icon="next" name={say.next} act={() => show(after)} />}
      {[before, after].map((s, i) => s && <Ahead key={i} place={placeOf(conversation, s, true)} />)}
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

/** Ahead fetches a picture that may be the next. */
const Ahead = ({ place }: { place: FilePlace }) => {
  useFile(place, 'medium');
  return null;
};

/** The larger thumbnail has so many px. A screen that shows much more gets the picture itself. */
const medium = 1280;

function Shown({ conversation, slide, near }: { conversation: number; slide: Slide; near: boolean }) {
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
  if (video) return <Film place={placeOf(conversation, slide)} poster={thumbnail.url} />;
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
            <Troubled trouble={trouble} />
          </button>
        )}
      </span>
    </>
  );
}

/** Fleeting has a picture that opens once for as long as it is on the screen, and in no cache. The server gives it for a minute, which on a slow line is too short for the whole file. */
function Fleeting({ place }: { place: FilePlace }) {
  const blob = useSignal<Blob | undefined>(undefined);
  const trouble = useSignal<Trouble | undefined>(undefined);
  useEffect(() => {
    const stop = new AbortController();
    const get = () =>
      fetchFile(place, 'medium', stop.signal).then(
        (b) => {
          blob.value = b;
          noteEnd(place, 0);
        },
        (no) => {
          trouble.value = troubleOf(no);
          if (isFinal(trouble.value)) noteEnd(place, 0);
          else if (!stop.signal.aborted) setTimeout(get, 1000);
        },
      );
    void get();
    return () => stop.abort();
  }, []);
  const src = useAddress(blob.value);
  const says = !trouble.value
    ? say.loading
    : isFinal(trouble.value)
      ? say.opened
      : trouble.value === 'failed'
        ? say.reconnecting
        : say.troubles[trouble.value];
  return src ? (
    <img src={src} alt={t.photo} draggable={false} />
  ) : (
    <span role="status">
      <span class="trouble">{says}</span>
    </span>
  );
}
