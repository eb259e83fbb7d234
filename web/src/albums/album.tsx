// An album in its post: a few pictures in a list of posts, and all of them when the post is open.

import { call } from '../api/socket.ts';
import type { AlbumItemView, OwnRemovalRequest, PostItem } from '../api/types.gen.ts';
import { askFor } from '../files/picker.ts';
import { howFar } from '../files/common.tsx';
import { cancel } from '../files/send.ts';
import { Icon } from '../ui/icons.tsx';
import { pending, post } from '../store/outbox.ts';
import { me } from '../store/state.ts';
import { ahead, brief, number, t } from '../i18n/all.ts';
import { useAsked, useAuthors, useListed } from '../tribes/queries.ts';
import { toPost } from '../tribes/common.tsx';
import { ratios, textOf } from '../tribes/post.tsx';
import { actions, howMany, Picture, touches, type Album } from './common.tsx';
import { say } from './strings.ts';

export function AlbumPost({ item, whole }: { item: PostItem; whole?: boolean }) {
  const { conversation_id = 0, seq = 0 } = item;
  const [{ value: album }] = useAsked<Album>(
    async () => ({
      ...(await call('Albums.Get', { conversation_id, seq })).album,
      conversation_id,
      seq,
      page_of: item.page_of,
    }),
    touches(conversation_id, seq),
  );
  const title = album?.title ?? textOf(item.content).text;
  return (
    <div class="album">
      <header>
        <div class="grow">
          <h2 dir="auto">{whole ? title : <a href={toPost(item)}>{title}</a>}</h2>
          <p class="small soft">
            {album ? `${howMany(album)}${album.shared ? ` · ${say.everybodyAdds}` : ''}` : '\u00a0'}
          </p>
        </div>
        {whole && album?.by === me.value && (
          <button
            class="icon"
            aria-label={say.settings}
            title={say.settings}
            aria-haspopup="dialog"
            onClick={() => void actions().then((m) => m.change(album, item.page_of))}
          >
            <Icon name="settings" />
          </button>
        )}
        {album?.may_add && (whole || !album.items) && (
          <button
            class="button little"
            onClick={() =>
              askFor(
                'image/*,video/*',
                true,
                (files) => void actions().then((m) => void m.add(album, files, item.readers?.kind === 'PUBLIC')),
              )
            }
          >
            <Icon name="plus" small />
            {say.add}
          </button>
        )}
      </header>
      {album && <Uploads album={album} />}
      {album && (whole ? <Whole album={album} /> : <Preview album={album} to={toPost(item)} />)}
    </div>
  );
}

function Preview({ album, to }: { album: Album; to: string }) {
  const { preview = [], items = 0, pending_removal: pleaded } = album;
  const shown = preview.slice(0, preview.length === 4 ? 4 : 3);
  return (
    <>
      {pleaded ? (
        <p class="notice warn">
          <Icon name="eye" />
          <span class="grow">{say.pleaded(pleaded)}</span>
          <a class="button little" href={to}>
            {say.answer}
          </a>
        </p>
      ) : null}
      {shown.length > 0 && (
        <div class={`gallery n${shown.length}`} style={{ '--ratio': ratios[shown.length] || 1.8 }}>
          {shown.map((one) => (
            <Picture key={one.id} album={album} of={one} />
          ))}
          {items > shown.length && (
            <a class="rest num" href={to} aria-label={say.items(items)}>
              +{number(items - shown.length)}
            </a>
          )}
        </div>
      )}
    </>
  );
}

function useItems({ conversation_id, seq }: Album, pleaded?: boolean) {
  return useListed(
    (cursor) => call('Albums.Items', { conversation_id, seq, cursor, pending_removal: pleaded }),
    (page) => page.items?.map((one) => ({ ...one, seq: one.id })),
    touches(conversation_id, seq),
  );
}

function Whole({ album }: { album: Album }) {
  const { list, more } = useItems(album);
  const shown = list?.items.filter((one) => !one.hidden) ?? [];
  useAuthors(album.conversation_id, shown);
  return (
    <>
      {album.pending_removal ? <Pleas album={album} /> : null}
      {album.removal_requests?.map((plea) => (
        <Outcome key={plea.item_id} plea={plea} />
      ))}
      {shown.length > 0 && (
        <div class="prints">
          {shown.map((one) => (
            <Picture key={one.id} album={album} of={one} />
          ))}
        </div>
      )}
      {list?.page.cursor && (
        <button class="button" onClick={() => void more()}>
          {say.more}
        </button>
      )}
    </>
  );
}

/** Pleas are the pictures of which somebody wants to be rid, for those who decide. */
function Pleas({ album }: { album: Album }) {
  const { conversation_id, seq } = album;
  const answer =
    (method: 'Albums.Remove' | 'Albums.DeclineRemoval', { id }: AlbumItemView) =>
    () =>
      void post(method, { conversation_id, seq, item_id: id! });
  return (
    <>
      {useItems(album, true).list?.items.map((one) => (
        <div key={one.id} class="notice warn plea" role="group" aria-label={say.pleaded(1)}>
          <Picture album={album} of={one} />
          <p>{one.hidden ? say.hiddenUntil(ahead(one.removal_deadline!)) : say.stillShown}</p>
          <p class="acts">
            <button class="button little main" onClick={answer('Albums.Remove', one)}>
              {say.remove}
            </button>
            <button class="button little" onClick={answer('Albums.DeclineRemoval', one)}>
              {say.keep}
            </button>
          </p>
        </div>
      ))}
    </>
  );
}

function Outcome({ plea: { state = 'WAITING', hidden, at } }: { plea: OwnRemovalRequest }) {
  const icon = ({ WAITING: 'clock', REMOVED: 'check', LAPSED: 'check', KEPT: 'eye', UNANSWERED: 'eye' } as const)[
    state
  ];
  return (
    <p class="notice" role="status">
      <Icon name={icon} />
      <span class="grow">
        <b>{say.yourPlea(brief(at!))}</b>
        <br />
        {hidden ? say.hiddenNow : say.outcomes[state]}
      </span>
    </p>
  );
}

/** Uploads says how many of the person's pictures are on their way. */
function Uploads({ album }: { album: Album }) {
  const all = pending('Albums.Add', album.conversation_id).filter((s) => s.request.seq === album.seq);
  if (!all.length) return null;
  return (
    <p class="notice" role="status">
      <Icon name="clock" />
      <span class="grow">
        {say.items(all.length)} · {howFar(all[0]!).says}
      </span>
      <button
        class="button little"
        onClick={() => {
          for (const s of all) void cancel(s.id);
        }}
      >
        {t.cancel}
      </button>
    </p>
  );
}
