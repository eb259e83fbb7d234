// Album lists: a tribe's Albums tab, the latest photos in its sidebar, and the albums attached to a
// meetup.

import { call } from '../../api/socket.ts';
import type { ListAlbumsRequest, PostItem } from '@kith/sdk/types';
import { textOf } from '../../store/message-content.ts';
import { useFile } from '../../messaging/files/fetch.ts';
import { useBlur } from '../../messaging/files/common.tsx';
import { Icon } from '../../ui/icons.tsx';
import { t } from '../../i18n/index.ts';
import { toTribe } from '../../route.ts';
import { dialog, me } from '../../store/state.ts';
import { usePagedQuery } from '../../store/queries.ts';
import { EmptyState, toPost, type Rights } from '../tribes/common.tsx';
import { loadActions, itemCountLabel, Thumbnail, affectsAlbum, type Album } from './common.tsx';
import { strings } from './strings.ts';
import { labels } from './labels.ts';

/**
 * Albums.List can return empty pages while it scans a long log. These limit how many pages nextAlbums
 * fetches in a row. The limit is higher for a meetup's albums, which have no "Show more" button.
 */
const [emptyPages, emptyPagesAbout] = [4, 25];

async function nextAlbums(which: ListAlbumsRequest) {
  let page = await call('Albums.List', which);
  for (let left = which.about ? emptyPagesAbout : emptyPages; --left && page.cursor && !page.albums?.length;)
    page = await call('Albums.List', { ...which, cursor: page.cursor });
  return page;
}

/**
 * useAlbums lists a conversation's albums. It ignores AlbumChanged in large tribes, where each new photo
 * would make thousands of clients refetch.
 */
function useAlbums(conversation_id: number, which?: Partial<ListAlbumsRequest>) {
  return usePagedQuery(
    (cursor) => nextAlbums({ conversation_id, cursor, ...which }),
    (page) => page.albums?.map((album) => ({ ...album, conversation_id }) as Album),
    (event) =>
      affectsAlbum(conversation_id)(event) && !(event.type === 'AlbumChanged' && dialog(conversation_id)?.info?.large),
  );
}

const makes = (rights: Rights) => rights.includes('SEND') && rights.includes('ADD_TO_ALBUMS');

export function Albums({ conversation, rights }: { conversation: number; rights: Rights }) {
  const { list, more } = useAlbums(conversation);
  const create = makes(rights) && (
    <button
      class="button main"
      aria-haspopup="dialog"
      onClick={() => void loadActions().then((m) => m.create(conversation))}
    >
      <Icon name="plus" small />
      {labels.newAlbum}
    </button>
  );
  if (!list) return null;
  if (!list.items.length && !list.page.cursor)
    return (
      <EmptyState icon="photo" title={strings.noAlbums} description={strings.noAlbumsDescription}>
        {create}
      </EmptyState>
    );
  return (
    <>
      {create && <p class="actions at-end">{create}</p>}
      <AlbumGrid albums={list.items} />
      {list.page.cursor && (
        <button class="button" onClick={() => void more()}>
          {strings.more}
        </button>
      )}
    </>
  );
}

const AlbumGrid = ({ albums }: { albums: Album[] }) => (
  <ul class="album-grid">
    {albums.map((album) => (
      <AlbumCard key={album.seq} album={album} />
    ))}
  </ul>
);

function AlbumCard({ album }: { album: Album }) {
  const { conversation_id, seq } = album;
  const item = album.preview?.[0]?.item;
  const cover = item?.image ?? item?.video?.poster;
  const [{ url }, blur] = [
    useFile(cover && { ref: cover.media?.ref, conversation_id, seq }, 'medium'),
    useBlur(cover?.blur),
  ];
  return (
    <li>
      <a href={toPost({ conversation_id, seq })}>
        <span class="tile">{(url ?? blur) ? <img src={url ?? blur} alt="" /> : <Icon name="photo" />}</span>
        <b class="truncate" dir="auto">
          {album.deleted ? t.album : album.title}
        </b>
        <span class="small soft">
          {album.pending_removal ? strings.removalRequests(album.pending_removal) : itemCountLabel(album)}
        </span>
      </a>
    </li>
  );
}

/** The number of photos in the sidebar: two rows of three. */
const beside = 6;

export function LatestImages({ conversation }: { conversation: number }) {
  const albums = useAlbums(conversation, { limit: 3 }).list?.items ?? [];
  const all = albums
    .flatMap((album) => album.preview?.map((of) => ({ album, of })) ?? [])
    .sort((a, b) => b.of.at! - a.of.at!);
  if (!all.length) return null;
  return (
    <section class="latest-albums" aria-label={strings.albums}>
      <header>
        <h2>{strings.albums}</h2>
        <a class="more-link" href={toTribe(conversation, 'albums')}>
          {strings.allAlbums}
        </a>
      </header>
      <div class="thumbnails">
        {all.slice(0, all.length < beside && all.length > 3 ? 3 : beside).map((one) => (
          <Thumbnail key={`${one.album.seq} ${one.of.id}`} {...one} />
        ))}
      </div>
    </section>
  );
}

export function MeetupAlbums({ item, rights = [] }: { item: PostItem; rights?: Rights }) {
  const { conversation_id = 0, seq = 0 } = item;
  const albums = useAlbums(conversation_id, { about: seq }).list?.items;
  const title = textOf(item.content).text?.split('\n')[0];
  if (albums?.length)
    return (
      <div class="album">
        <AlbumGrid albums={albums} />
      </div>
    );
  // Another member's album cannot have the organizer's friends or followers as its audience.
  const isPersonal = item.readers?.kind === 'FRIENDS' || item.readers?.kind === 'FOLLOWERS';
  return albums && makes(rights) && (!isPersonal || item.by === me.value) ? (
    <p class="album actions">
      <button
        class="button little"
        aria-haspopup="dialog"
        onClick={() => void loadActions().then((m) => m.create(conversation_id, { meetup: item, title }))}
      >
        <Icon name="photo" small />
        {strings.addAlbum}
      </button>
    </p>
  ) : null;
}
