// Making an album, filling it, and what can be done about one picture.

import { useSignal } from '@preact/signals';
import { call } from '../api/socket.ts';
import { random } from '../api/session.ts';
import type { AlbumItemView, Readers } from '../api/types.gen.ts';
import { examine } from '../files/inspect.ts';
import { asItem, postWith } from '../files/send.ts';
import type { Slide } from '../files/slides.ts';
import { viewAmong } from '../files/viewer.tsx';
import { Icon, type IconName } from '../ui/icons.tsx';
import { Switch } from '../ui/rows.tsx';
import { closeSheet, confirm, openSheet, Sheet } from '../ui/sheet.tsx';
import { go } from '../route.ts';
import { everyPage } from '../store/resource.ts';
import { post, refusal } from '../store/outbox.ts';
import { dialog, me } from '../store/state.ts';
import { t } from '../i18n/all.ts';
import { askFor, quietly, report } from '../tribes/actions.tsx';
import { toPost } from '../tribes/common.tsx';
import { Audience, complete } from '../tribes/editor.tsx';
import { slideOf, type Album } from './common.tsx';
import { say } from './strings.ts';

/** What the server takes. */
const [longestTitle, longestCaption, mostItems] = [100, 300, 500];

interface Chosen {
  title: string;
  shared: boolean;
  readers?: Readers;
}

function Form({
  name,
  action,
  conversation,
  page,
  first,
  done,
}: {
  name: string;
  action: string;
  conversation: number;
  page?: string;
  first: Chosen;
  done: (chosen: Chosen) => void;
}) {
  const chosen = useSignal(first);
  const { title, shared, readers } = chosen.value;
  const set = (what: Partial<Chosen>) => {
    chosen.value = { ...chosen.value, ...what };
  };
  const submit = (e: Event) => {
    e.preventDefault();
    closeSheet();
    done({ ...chosen.value, title: title.trim() });
  };
  return (
    <Sheet title={name}>
      <form class="form scroll" onSubmit={submit}>
        <label class="field">
          <input
            autofocus
            maxLength={longestTitle}
            dir="auto"
            placeholder={say.title}
            aria-label={say.title}
            value={title}
            onInput={(e) => set({ title: e.currentTarget.value })}
          />
        </label>
        {!page && (
          <ul class="rows">
            <Switch name={say.shared} hint={say.sharedSays} on={shared} set={(on) => set({ shared: on })} />
          </ul>
        )}
        {readers && (
          <Audience conversation={conversation} page={page} readers={readers} set={(next) => set({ readers: next })} />
        )}
        <footer class="ends">
          <button class="button main" disabled={!title.trim() || !complete(readers ?? {})}>
            {action}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

export function create(conversation_id: number, { about, title = '' }: { about?: number; title?: string } = {}) {
  const page = dialog(conversation_id)?.info?.page_of;
  const done = (chosen: Chosen) =>
    void post('Albums.Create', { conversation_id, about, ...chosen }).then(
      ({ seq }) => go(toPost({ conversation_id, seq })),
      quietly,
    );
  openSheet(() => (
    <Form
      name={say.newAlbum}
      action={say.create}
      conversation={conversation_id}
      page={page}
      first={{ title, shared: !page, readers: { kind: 'MEMBERS' } }}
      done={done}
    />
  ));
}

export const change = ({ conversation_id, seq, title = '', shared = false }: Album, page?: string) =>
  openSheet(() => (
    <Form
      name={say.settings}
      action={t.save}
      conversation={conversation_id}
      page={page}
      first={{ title, shared }}
      done={(chosen) => void post('Albums.Change', { conversation_id, seq, ...chosen })}
    />
  ));

/** add sends each file by itself, so that one which is refused takes no other with it. Who adds to the album of somebody else has not chosen its readers, and is told first. */
export async function add({ conversation_id, seq, items = 0, by, on_web }: Album, files: File[], open: boolean) {
  if (items + files.length > mostItems) return void (refusal.value = say.full(mostItems));
  const send = async () => {
    const batch = random();
    for (const file of files) {
      const offered = await examine(file);
      if (offered.kind === 'document') refusal.value = say.notAll;
      else postWith('Albums.Add', (upload) => ({ conversation_id, seq, items: [asItem(offered, upload)] }), { batch });
    }
  };
  if (open && by !== me.value) agree(say.add, on_web ? say.onWeb : say.forEverybody, say.add, () => void send());
  else await send();
}

/** agree is `confirm` for what destroys nothing. */
const agree = (title: string, says: string, action: string, act: () => void) =>
  openSheet(() => (
    <Sheet title={title}>
      <p class="soft pad">{says}</p>
      <footer class="ends">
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
    const items = await everyPage((cursor) =>
      call('Albums.Items', { conversation_id, seq, cursor }).then((r) => ({ ...r, items: r.items ?? [] })),
    );
    for (const one of items) known.set(one.id, one);
    return items.map((one) => slideOf(seq, one));
  };
  viewAmong(conversation_id, slideOf(seq, first), {
    all,
    below: (slide: Slide) => <Deeds album={album} of={known.get(slide.index)!} />,
  });
}

function Deeds({ album, of }: { album: Album; of: AlbumItemView }) {
  const { conversation_id, seq } = album;
  const which = { conversation_id, seq, item_id: of.id! };
  const deed = (icon: IconName, name: string, act: () => void) => (
    <button class="button little" onClick={act}>
      <Icon name={icon} small />
      {name}
    </button>
  );
  const plead = () =>
    void post('Albums.RequestRemoval', which).then(({ removal_request: plea }) => {
      refusal.value = plea?.hidden ? say.hiddenNow : say.outcomes.WAITING;
    }, quietly);
  return (
    <p class="acts deeds">
      {of.by === me.value &&
        deed('write', say.caption, () =>
          askFor({
            title: say.caption,
            field: say.caption,
            first: of.caption,
            most: longestCaption,
            action: t.save,
            optional: true,
            done: (text) => post('Albums.Caption', { ...which, caption: text.replace(/\s+/g, ' ') }),
          }),
        )}
      {album.by === me.value &&
        deed('star', say.asCover, () => {
          closeSheet();
          void post('Albums.Change', { conversation_id, seq, cover_id: of.id });
        })}
      {of.may_remove
        ? deed('bin', say.remove, () =>
            confirm(say.removeAsk, say.removeSays, say.remove, () => void post('Albums.Remove', which)),
          )
        : !album.removal_requests?.some((p) => p.item_id === of.id) &&
          deed('eye', say.plead, () => agree(say.pleadAsk, say.pleadSays, say.pleadDo, plead))}
      {of.by !== me.value && deed('flag', t.report, () => report(which, Boolean(album.page_of)))}
    </p>
  );
}
