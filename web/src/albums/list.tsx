// Lists of albums: all of a tribe, the latest pictures beside its posts, and those that belong to a meetup.

import { call } from '../api/socket.ts';
import type { ListAlbumsRequest, PostItem } from '../api/types.gen.ts';
import { useFile } from '../files/fetch.ts';
import { useBlur } from '../files/common.tsx';
import { Icon } from '../ui/icons.tsx';
import { toTribe } from '../route.ts';
import { dialog } from '../store/state.ts';
import { useListed } from '../tribes/queries.ts';
import { Nothing, toPost, type Rights } from '../tribes/common.tsx';
import { textOf } from '../tribes/post.tsx';
import { actions, howMany, Picture, touches, type Album } from './common.tsx';
import { say } from './strings.ts';

/** In a long log a page can be empty. So many are asked for at once: more for the albums of a meetup, which have no button for that. */
const [emptyPages, emptyPagesAbout] = [4, 25];

async function nextAlbums(which: ListAlbumsRequest) {
  let page = await call('Albums.List', which);
  for (let left = which.about ? emptyPagesAbout : emptyPages; --left && page.cursor && !page.albums?.length; )
    page = await call('Albums.List', { ...which, cursor: page.cursor });
  return page;
}

/** useAlbums does not follow the pictures of a large tribe, where thousands would ask at each new one. */
function useAlbums(conversation_id: number, which?: Partial<ListAlbumsRequest>) {
  return useListed(
    (cursor) => nextAlbums({ conversation_id, cursor, ...which }),
    (page) => page.albums?.map((album) => ({ ...album, conversation_id }) as Album),
    (event) =>
      touches(conversation_id)(event) && !(event.type === 'AlbumChanged' && dialog(conversation_id)?.info?.large),
  );
}

const makes = (rights: Rights) => rights.includes('SEND') && rights.includes('ADD_TO_ALBUMS');

export function Albums({ conversation, rights }: { conversation: number; rights: Rights }) {
  const { list, more } = useAlbums(conversation);
  const create = makes(rights) && (
    <button
      class="button main"
      aria-haspopup="dialog"
      onClick={() => void actions().then((m) => m.create(conversation))}
    >
      <Icon name="plus" small />
      {say.newAlbum}
    </button>
  );
  if (!list) return null;
  if (!list.items.length && !list.page.cursor)
    return (
      <Nothing icon="photo" title={say.noAlbums} says={say.noAlbumsSays}>
        {create}
      </Nothing>
    );
  return (
    <>
      {create && <p class="acts at-end">{create}</p>}
      <Shelf albums={list.items} />
      {list.page.cursor && (
        <button class="button" onClick={() => void more()}>
          {say.more}
        </button>
      )}
    </>
  );
}

const Shelf = ({ albums }: { albums: Album[] }) => (
  <ul class="shelf">
    {albums.map((album) => (
      <Spine key={album.seq} album={album} />
    ))}
  </ul>
);

function Spine({ album }: { album: Album }) {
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
        <b class="cut" dir="auto">
          {album.title}
        </b>
        <span class="small soft">{album.pending_removal ? say.pleaded(album.pending_removal) : howMany(album)}</span>
      </a>
    </li>
  );
}

/** Two rows of three stand beside the posts. */
const beside = 6;

export function LatestPictures({ conversation }: { conversation: number }) {
  const albums = useAlbums(conversation, { limit: 3 }).list?.items ?? [];
  const all = albums
    .flatMap((album) => album.preview?.map((of) => ({ album, of })) ?? [])
    .sort((a, b) => b.of.at! - a.of.at!);
  if (!all.length) return null;
  return (
    <section class="latest-pictures" aria-label={say.albums}>
      <header>
        <h2>{say.albums}</h2>
        <a class="further" href={toTribe(conversation, 'albums')}>
          {say.allAlbums}
        </a>
      </header>
      <div class="prints">
        {all.slice(0, all.length < beside && all.length > 3 ? 3 : beside).map((one) => (
          <Picture key={`${one.album.seq} ${one.of.id}`} {...one} />
        ))}
      </div>
    </section>
  );
}

export function AlbumsAbout({ item, rights = [] }: { item: PostItem; rights?: Rights }) {
  const { conversation_id = 0, seq = 0 } = item;
  const albums = useAlbums(conversation_id, { about: seq }).list?.items;
  const title = textOf(item.content).text?.split('\n')[0];
  if (albums?.length)
    return (
      <div class="album">
        <Shelf albums={albums} />
      </div>
    );
  return albums && makes(rights) ? (
    <p class="album acts">
      <button
        class="button little"
        aria-haspopup="dialog"
        onClick={() => void actions().then((m) => m.create(conversation_id, { about: seq, title }))}
      >
        <Icon name="photo" small />
        {say.addAlbum}
      </button>
    </p>
  ) : null;
}
