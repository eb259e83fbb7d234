// Renders an album post: a short preview in post lists, and the full grid when the post is open.

import { call } from '../../api/socket.ts';
import type { PostItem } from '@kith/sdk/types';
import { textOf } from '../../store/message-content.ts';
import { openFilePicker } from '../../components/file-picker.ts';
import { uploadProgress } from '../../messaging/files/common.tsx';
import { cancelWithUndo } from '../../messaging/files/send.ts';
import { Icon } from '../../ui/icons.tsx';
import { pending, enqueue } from '../../store/outbox.ts';
import { me } from '../../store/state.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import { useQuery, useAuthors, usePagedQuery } from '../../store/queries.ts';
import { toPost } from '../tribes/common.tsx';
import { ratios } from '../tribes/post.tsx';
import { loadActions, itemCountLabel, Thumbnail, affectsAlbum, type Album } from './common.tsx';
import { strings } from './strings.ts';

export function AlbumPost({ item, whole }: { item: PostItem; whole?: boolean }) {
  const { conversation_id = 0, seq = 0 } = item;
  const [{ value: album }] = useQuery<Album>(
    async () => ({
      ...(await call('Albums.Get', { conversation_id, seq })).album,
      conversation_id,
      seq,
      page_of: item.page_of,
    }),
    affectsAlbum(conversation_id, seq),
  );
  const title = item.deleted ? t.album : (album?.title ?? textOf(item.content).text);
  return (
    <div class="album">
      <header>
        <div class="grow">
          <h2 dir="auto">{whole ? title : <a href={toPost(item)}>{title}</a>}</h2>
          <p class="small soft">
            {album ? `${itemCountLabel(album)}${album.shared ? ` · ${strings.everybodyAdds}` : ''}` : '\u00a0'}
          </p>
        </div>
        {whole && album?.by === me.value && (
          <button
            class="icon"
            aria-label={strings.settings}
            title={strings.settings}
            aria-haspopup="dialog"
            onClick={() => void loadActions().then((m) => m.change(album, item.page_of))}
          >
            <Icon name="settings" />
          </button>
        )}
        {album?.may_add && (whole || !album.items) && (
          <button
            class="button little"
            onClick={() =>
              openFilePicker(
                'image/*,video/*',
                true,
                (files) => void loadActions().then((m) => void m.add(album, files, item.readers?.kind === 'PUBLIC')),
              )
            }
          >
            <Icon name="plus" small />
            {strings.add}
          </button>
        )}
      </header>
      {album && <Uploads album={album} />}
      {album && (whole ? <FullAlbum album={album} /> : <Preview album={album} to={toPost(item)} />)}
    </div>
  );
}

function Preview({ album, to }: { album: Album; to: string }) {
  const { preview = [], items = 0, pending_removal: removalRequests } = album;
  const shown = preview.slice(0, preview.length === 4 ? 4 : 3);
  return (
    <>
      {removalRequests ? (
        <p class="notice warn">
          <Icon name="eye" />
          <span class="grow">{strings.removalRequests(removalRequests)}</span>
          <a class="button little" href={to}>
            {strings.answer}
          </a>
        </p>
      ) : null}
      {shown.length > 0 && (
        <div class={`gallery n${shown.length}`} style={{ '--ratio': ratios[shown.length] || 1.8 }}>
          {shown.map((one) => (
            <Thumbnail key={one.id} album={album} of={one} />
          ))}
          {items > shown.length && (
            <a class="rest num" href={to} aria-label={strings.items(items)}>
              +{formatNumber(items - shown.length)}
            </a>
          )}
        </div>
      )}
    </>
  );
}

function useItems({ conversation_id, seq }: Album, removalRequests?: boolean) {
  return usePagedQuery(
    (cursor) => call('Albums.Items', { conversation_id, seq, cursor, pending_removal: removalRequests }),
    (page) => page.items?.map((one) => ({ ...one, seq: one.id })),
    affectsAlbum(conversation_id, seq),
  );
}

function FullAlbum({ album }: { album: Album }) {
  const { list, more } = useItems(album);
  const shown = list?.items.filter((one) => !one.hidden) ?? [];
  useAuthors(album.conversation_id, shown);
  return (
    <>
      {album.pending_removal ? <RemovalRequests album={album} /> : null}
      {shown.length > 0 && (
        <div class="thumbnails">
          {shown.map((one) => (
            <Thumbnail key={one.id} album={album} of={one} />
          ))}
        </div>
      )}
      {list?.page.cursor && (
        <button class="button" onClick={() => void more()}>
          {strings.more}
        </button>
      )}
    </>
  );
}

/** RemovalRequests lists the hidden photos, so that the uploader or a moderator can remove them right away. */
function RemovalRequests({ album }: { album: Album }) {
  const { conversation_id, seq } = album;
  return (
    <>
      {useItems(album, true).list?.items.map((one) => (
        <div key={one.id} class="notice warn removal-request" role="group" aria-label={strings.removalRequests(1)}>
          <Thumbnail album={album} of={one} />
          <p>{strings.hiddenForReview}</p>
          <p class="actions">
            <button
              class="button little main"
              onClick={() => void enqueue('Albums.Remove', { conversation_id, seq, item_id: one.id! })}
            >
              {strings.remove}
            </button>
          </p>
        </div>
      ))}
    </>
  );
}

/** Uploads shows the progress of the user's pending uploads to the album. */
function Uploads({ album }: { album: Album }) {
  const all = pending('Albums.Add', album.conversation_id).filter((s) => s.request.seq === album.seq);
  if (!all.length) return null;
  return (
    <p class="notice" role="status">
      <Icon name="clock" />
      <span class="grow">
        {strings.items(all.length)} · {uploadProgress(all[0]!).description}
      </span>
      <button
        class="button little"
        onClick={() => {
          void cancelWithUndo(...all.map((s) => s.id));
        }}
      >
        {t.cancel}
      </button>
    </p>
  );
}
