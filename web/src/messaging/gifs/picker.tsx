// The GIF picker: saved and recent GIFs, and the provider's search.

import { useSignal } from '@preact/signals';
import type { ComponentChildren, Ref } from 'preact';
import { useEffect, useMemo } from 'preact/hooks';
import { connected } from '../../api/socket.ts';
import { t } from '../../i18n/index.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { lastError } from '../../store/outbox.ts';
import { perConversation } from '../../store/per-conversation.ts';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { closeMenu } from '../../ui/menu.tsx';
import { find } from '../files/cache.ts';
import { useObjectUrl } from '../files/common.tsx';
import { attachmentPlace, fetchFile, useFile } from '../files/fetch.ts';
import { inspectFile } from '../files/inspect.ts';
import { sendFiles } from '../files/send.ts';
import { useNearViewport } from '../stickers/image.tsx';
import { downloadGif, downloadPreview, loadProviderName, providerName, searchGifs, type FoundGif } from './provider.ts';
import { loadRecent, recentGifs, trimRecent, type RecentGif } from './recent.ts';
import { deleteSaved, loadSaved, savedGifs, saveGif, type SavedGif } from './saved.ts';
import { strings } from './strings.ts';
import './gifs.css';

/** GIFs per row. Must match the stylesheet. */
const columns = 2;
/** How long typing must pause before a search, in ms. */
const typingPause = 400;
const maxQueryLength = 60;

/** searchAllowed is true for an encrypted chat in which the user has accepted that the server sees searches. */
const searchAllowed = perConversation(false);

const asFile = (data: BlobPart, type = 'image/gif') => new File([data], `animation.${type.split('/')[1]}`, { type });

export function GifPicker({ conversation }: { conversation: number }) {
  const query = useSignal('');
  useEffect(() => {
    if (connected.value) loadProviderName().catch(() => {}); // Retried on reconnect.
  }, [connected.value]);
  const provider = providerName.value;
  const searches = provider && (!isEncrypted(conversation) || searchAllowed(conversation).value);
  const words = query.value.trim();
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: handles events that bubble from its buttons
    <div class="gif-picker" onKeyDown={moveFocusInGrid}>
      {searches && (
        <label class="field">
          <Icon name="search" small />
          <input
            maxLength={maxQueryLength}
            placeholder={strings.search(provider)}
            aria-label={strings.search(provider)}
            value={query.value}
            onInput={(e) => {
              query.value = e.currentTarget.value;
            }}
          />
        </label>
      )}
      <div class="scroll">
        {!words && <OwnGifs conversation={conversation} explains={!searches} />}
        {searches && <Results key={words} query={words} conversation={conversation} />}
        {provider && !searches && (
          <Notice
            text={strings.searchWarning}
            action={strings.searchAnyway}
            act={() => {
              searchAllowed(conversation).value = true;
            }}
          />
        )}
      </div>
    </div>
  );
}

const Notice = ({ text, action, act }: { text: string; action?: string; act?: () => void }) => (
  <div class="gif-notice">
    <p class="small soft" role="status">
      {text}
    </p>
    {action && (
      <button type="button" class="button little" onClick={act}>
        {action}
      </button>
    )}
  </div>
);

const Section = ({
  name,
  action,
  children,
}: {
  name: string;
  action?: ComponentChildren;
  children: ComponentChildren;
}) => (
  <section aria-label={name}>
    <header>
      <b class="grow truncate">{name}</b>
      {action}
    </header>
    <ul class="gif-grid">{children}</ul>
  </section>
);

function OwnGifs({ conversation, explains }: { conversation: number; explains: boolean }) {
  useEffect(() => {
    void loadRecent();
    if (connected.value) loadSaved().catch(() => {}); // Retried on reconnect.
  }, [connected.value]);
  const [saved, recent] = [savedGifs.value, recentGifs.value];
  if (!saved.length && !recent.length) return explains ? <Notice text={strings.empty} /> : null;
  const clear = (
    <button type="button" onClick={() => void trimRecent(0)}>
      {strings.clear}
    </button>
  );
  return (
    <>
      {saved.length > 0 && (
        <Section name={strings.saved}>
          {saved.map((gif) => (
            <SavedTile key={gif.message.seq} gif={gif} conversation={conversation} />
          ))}
        </Section>
      )}
      {recent.length > 0 && (
        <Section name={t.usedLast} action={clear}>
          {recent.map((gif) => (
            <RecentTile key={gif.hash} gif={gif} conversation={conversation} />
          ))}
        </Section>
      )}
    </>
  );
}

function Results({ query, conversation }: { query: string; conversation: number }) {
  const gifs = useSignal<readonly FoundGif[]>([]);
  const cursor = useSignal('');
  const status = useSignal<'loading' | 'loaded' | 'failed'>('loading');
  const loading = status.value === 'loading';
  useEffect(() => {
    if (!loading) return;
    const stop = new AbortController();
    const search = async () => {
      try {
        const page = await searchGifs(query, cursor.value, stop.signal);
        gifs.value = [...gifs.value, ...page.gifs];
        cursor.value = (page.gifs.length && page.cursor) || '';
        status.value = 'loaded';
      } catch {
        status.value = 'failed';
      }
    };
    const timer = setTimeout(search, query && !cursor.value ? typingPause : 0);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [loading]);
  const load = () => {
    status.value = 'loading';
  };
  return (
    <>
      {gifs.value.length > 0 && (
        <Section name={query ? strings.results : strings.popular}>
          {gifs.value.map((gif, i) => (
            <FoundTile key={i} gif={gif} conversation={conversation} />
          ))}
        </Section>
      )}
      {status.value === 'failed' ? (
        <Notice text={connected.value ? strings.unavailable : t.offline} action={t.tryAgain} act={load} />
      ) : (
        <Notice
          text={loading ? t.loading : gifs.value.length ? '' : t.nothingFound}
          action={cursor.value && strings.showMore}
          act={load}
        />
      )}
    </>
  );
}

function FoundTile({ gif, conversation }: { gif: FoundGif; conversation: number }) {
  const [box, near] = useNearViewport();
  const preview = useSignal<Blob | undefined>(undefined);
  useEffect(() => {
    if (!near || preview.value) return;
    const stop = new AbortController();
    downloadPreview(gif, stop.signal).then(
      (blob) => {
        preview.value = blob;
      },
      () => {}, // The tile shows the title instead.
    );
    return () => stop.abort();
  }, [near]);
  const load = async () => asFile(await downloadGif(gif.id));
  return (
    <Tile
      box={box}
      title={gif.title}
      url={useObjectUrl(preview.value)}
      load={load}
      canSave
      conversation={conversation}
    />
  );
}

/** RecentTile has no save button, because the GIF may be from an encrypted chat, and the server can read Saved Messages. */
function RecentTile({ gif, conversation }: { gif: RecentGif; conversation: number }) {
  const file = useMemo(() => asFile(gif.bytes), [gif.hash]);
  return <Tile url={useObjectUrl(file)} load={async () => file} conversation={conversation} />;
}

function SavedTile({ gif, conversation }: { gif: SavedGif; conversation: number }) {
  const [box, near] = useNearViewport();
  const { image, video } = gif.message.body.content!;
  const place = attachmentPlace((image ?? video)!.media?.ref, gif.conversation_id, gif.message);
  const { url } = useFile(place, near ? '' : undefined);
  // The cached file is used, because a new download would tell the server which GIF goes to an encrypted chat.
  const load = async () => {
    const blob = find(place, '')?.blob ?? (await fetchFile(place, ''));
    return asFile(blob, blob.type);
  };
  return (
    <Tile
      box={box}
      url={url}
      isVideo={Boolean(video)}
      load={load}
      conversation={conversation}
      remove={() => deleteSaved(gif)}
    />
  );
}

interface TileProps {
  conversation: number;
  load: () => Promise<File>;
  box?: Ref<HTMLElement>;
  title?: string;
  url?: string;
  isVideo?: boolean;
  canSave?: boolean;
  /** Set for a saved GIF. */
  remove?: () => void;
}

function Tile({ conversation, load, box, title, url, isVideo, canSave, remove }: TileProps) {
  const busy = useSignal(false);
  const saved = useSignal(false);
  const run = async (act: (file: File) => Promise<void>) => {
    if (busy.value) return;
    busy.value = true;
    try {
      await act(await load());
    } catch {
      lastError.value = strings.notLoaded;
    }
    busy.value = false;
  };
  const send = async (file: File) => {
    const picked = { ...(await inspectFile(file)), animation: true };
    if (picked.kind === 'document') throw new Error('the browser cannot decode the GIF');
    closeMenu();
    sendFiles(conversation, [picked], { caption: {}, documents: false, original: false, once: false });
  };
  const save = async (file: File) => {
    await saveGif(file);
    saved.value = true;
  };
  const [icon, name]: [IconName, string] = remove
    ? ['x', strings.unsave]
    : saved.value
      ? ['check', t.messageSaved]
      : ['bookmark', t.saveMessage];
  return (
    <li ref={box as Ref<HTMLLIElement>} aria-busy={busy.value}>
      <button
        type="button"
        class="gif"
        aria-label={title ? `${t.gif}: ${title}` : t.gif}
        onClick={() => void run(send)}
      >
        {!url ? title : isVideo ? <video src={url} autoplay loop muted playsInline /> : <img src={url} alt="" />}
      </button>
      {(canSave || remove) && (
        <button
          type="button"
          class="icon"
          aria-label={name}
          title={name}
          aria-disabled={saved.value}
          onClick={remove ?? (() => saved.value || run(save))}
        >
          <Icon name={icon} small />
        </button>
      )}
    </li>
  );
}

function moveFocusInGrid(event: KeyboardEvent) {
  const step = { ArrowDown: columns, ArrowUp: -columns, ArrowRight: 1, ArrowLeft: -1 }[event.key];
  const picker = event.currentTarget as HTMLElement;
  const all = [...picker.querySelectorAll<HTMLElement>('.gif')];
  const current = all.indexOf(document.activeElement as HTMLElement);
  if (!step || (current < 0 && event.key !== 'ArrowDown')) return;
  event.preventDefault();
  const next = current < 0 ? 0 : Math.min(current + step, all.length - 1);
  (all[next] ?? picker.querySelector('input'))?.focus();
}
