// Album actions: creating and editing an album, uploading photos, and the per-photo buttons in the viewer.

import { call } from '../../api/socket.ts';
import { randomId } from '../../api/session.ts';
import type { AlbumItemView, PostItem, Readers } from '@kith/sdk/types';
import { inspectFile } from '../../messaging/files/inspect.ts';
import { asItem, enqueueWithFiles } from '../../messaging/files/send.ts';
import type { Slide } from '../../messaging/files/slides.ts';
import { viewSlides } from '../../messaging/files/viewer.tsx';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { Switch } from '../../ui/rows.tsx';
import { closeSheet, confirm, openSheet, Sheet } from '../../ui/sheet.tsx';
import { navigate } from '../../route.ts';
import { fetchAllPages } from '../../store/resource.ts';
import { enqueue, lastError } from '../../store/outbox.ts';
import { dialog, me } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { promptText, withoutToast } from '../tribes/actions.tsx';
import { report } from '../../slots/reports.ts';
import { toPost } from '../tribes/common.tsx';
import { Audience, isValidAudience } from '../tribes/editor.tsx';
import { slideOf, type Album } from './common.tsx';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import { strings } from './strings.ts';
import { labels } from './labels.ts';

/** These match the server's limits. */
const [longestTitle, longestCaption, mostItems] = [100, 300, 500];

interface AlbumFields {
  title: string;
  shared: boolean;
  readers?: Readers;
}

function Form({
  draft,
  name,
  action,
  conversation,
  page,
  first,
  note,
  done,
}: {
  draft: string;
  name: string;
  action: string;
  conversation: number;
  page?: string;
  first: AlbumFields;
  /** Describes an audience that the user cannot choose. */
  note?: string;
  done: (chosen: AlbumFields) => Promise<unknown>;
}) {
  const chosen = useDraft(draft, 'fields', first, true);
  const { title, shared, readers } = chosen.value;
  const set = (what: Partial<AlbumFields>) => {
    chosen.value = { ...chosen.value, ...what };
  };
  const submit = (e: Event) => {
    e.preventDefault();
    closeSheet();
    submitDraft(draft, done({ ...chosen.value, title: title.trim() })).catch(withoutToast);
  };
  return (
    <Sheet title={name}>
      <form class="form scroll" onSubmit={submit}>
        <label class="field">
          <input
            autofocus
            maxLength={longestTitle}
            dir="auto"
            placeholder={strings.title}
            aria-label={strings.title}
            value={title}
            onInput={(e) => set({ title: e.currentTarget.value })}
          />
        </label>
        {!page && (
          <ul class="rows">
            <Switch
              name={strings.shared}
              hint={strings.sharedDescription}
              on={shared}
              set={(on) => set({ shared: on })}
            />
          </ul>
        )}
        {readers && (
          <Audience conversation={conversation} page={page} readers={readers} set={(next) => set({ readers: next })} />
        )}
        {note && <p class="small soft">{note}</p>}
        <footer class="form-actions">
          <button class="button main" disabled={!title.trim() || !isValidAudience(readers ?? {})}>
            {action}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

/** create opens the form for a new album. The album of a meetup takes the meetup's audience, unless that is public. */
export function create(conversation_id: number, { meetup, title = '' }: { meetup?: PostItem; title?: string } = {}) {
  const about = meetup?.seq;
  const inherits = meetup && meetup.readers?.kind !== 'PUBLIC';
  const page = dialog(conversation_id)?.info?.page_of;
  const done = (chosen: AlbumFields) =>
    enqueue('Albums.Create', { conversation_id, about, ...chosen }).then(({ seq }) =>
      navigate(toPost({ conversation_id, seq })),
    );
  openSheet(() => (
    <Form
      draft={`album in ${conversation_id} ${about ?? ''}`}
      name={labels.newAlbum}
      action={strings.create}
      conversation={conversation_id}
      page={page}
      first={{ title, shared: !page, readers: inherits ? undefined : { kind: 'MEMBERS' } }}
      note={inherits ? strings.meetupAudience : undefined}
      done={done}
    />
  ));
}

export const change = ({ conversation_id, seq, title = '', shared = false }: Album, page?: string) =>
  openSheet(() => (
    <Form
      draft={`album ${conversation_id} ${seq}`}
      name={strings.settings}
      action={t.save}
      conversation={conversation_id}
      page={page}
      first={{ title, shared }}
      done={(chosen) => enqueue('Albums.Change', { conversation_id, seq, ...chosen })}
    />
  ));

/**
 * add uploads each file in its own request, so one rejected file doesn't fail the rest. If the album is
 * public (`open`) and belongs to another user, add first warns the uploader who will see the files.
 */
export async function add({ conversation_id, seq, items = 0, by, on_web }: Album, files: File[], open: boolean) {
  if (items + files.length > mostItems) return void (lastError.value = strings.full(mostItems));
  const send = async () => {
    const batch = randomId();
    for (const file of files) {
      const offered = await inspectFile(file);
      if (offered.kind === 'document') lastError.value = strings.notAll;
      else
        enqueueWithFiles('Albums.Add', (upload) => ({ conversation_id, seq, items: [asItem(offered, upload)] }), {
          batch,
        });
    }
  };
  if (open && by !== me.value)
    agree(strings.add, on_web ? strings.onWeb : strings.forEverybody, strings.add, () => void send());
  else await send();
}

/** agree shows a confirmation dialog like `confirm`, but styled for a non-destructive action. */
const agree = (title: string, description: string, action: string, act: () => void) =>
  openSheet(() => (
    <Sheet title={title}>
      <p class="soft pad">{description}</p>
      <footer class="form-actions">
        <button class="button" onClick={closeSheet}>
          {t.cancel}
        </button>
        <button
          class="button main"
          autofocus
          onClick={() => {
            closeSheet();
            act();
          }}
        >
          {action}
        </button>
      </footer>
    </Sheet>
  ));

export function view(album: Album, first: AlbumItemView) {
  const { conversation_id, seq } = album;
  const known = new Map([[first.id, first]]);
  const all = async () => {
    const items = await fetchAllPages((cursor) =>
      call('Albums.Items', { conversation_id, seq, cursor }).then((r) => ({ ...r, items: r.items ?? [] })),
    );
    for (const one of items) known.set(one.id, one);
    return items.map((one) => slideOf(seq, one));
  };
  viewSlides(conversation_id, slideOf(seq, first), {
    all,
    below: (slide: Slide) => <ItemActions album={album} of={known.get(slide.index)!} />,
  });
}

function ItemActions({ album, of }: { album: Album; of: AlbumItemView }) {
  const { conversation_id, seq } = album;
  const which = { conversation_id, seq, item_id: of.id! };
  const action = (icon: IconName, name: string, act: () => void) => (
    <button class="button little" onClick={act}>
      <Icon name={icon} small />
      {name}
    </button>
  );
  const requestRemoval = () =>
    void enqueue('Reports.Send', { ...which, reason: 'PRIVACY' }).then(() => {
      lastError.value = strings.removalSent;
    }, withoutToast);
  return (
    <p class="actions photo-actions">
      {of.by === me.value &&
        action('write', strings.caption, () =>
          promptText({
            draft: `caption ${conversation_id} ${seq} ${of.id}`,
            title: strings.caption,
            field: strings.caption,
            first: of.caption,
            most: longestCaption,
            action: t.save,
            optional: true,
            done: (text) => enqueue('Albums.Caption', { ...which, caption: text.replace(/\s+/g, ' ') }),
          }),
        )}
      {album.by === me.value &&
        action('star', strings.asCover, () => {
          closeSheet();
          void enqueue('Albums.Change', { conversation_id, seq, cover_id: of.id });
        })}
      {of.may_remove
        ? action('bin', strings.remove, () =>
            confirm(
              strings.removeAsk,
              strings.removeDescription,
              strings.remove,
              () => void enqueue('Albums.Remove', which),
            ),
          )
        : action('eye', strings.requestRemoval, () =>
            agree(strings.removalTitle, strings.removalHint, strings.removalButton, requestRemoval),
          )}
      {of.by !== me.value && action('flag', t.report, () => report(which, { author: of.by, inTribe: !album.page_of }))}
    </p>
  );
}
