// Writing a post, and changing one. Who will see it is said before it is published.

import { effect, signal, useSignal, type Signal } from '@preact/signals';
import { call } from '../api/socket.ts';
import type { AudienceItem, Content, PostItem, Readers, ReadersKind } from '../api/types.gen.ts';
import { itemsOf, takesCaption, withCaption } from '../files/content.ts';
import { askFor } from '../files/picker.ts';
import { examine, type Offered } from '../files/inspect.ts';
import { length, useAddress } from '../files/common.tsx';
import { asItem, postWith } from '../files/send.ts';
import { say as ofFiles } from '../files/strings.ts';
import { Icon, type IconName } from '../ui/icons.tsx';
import { Choice } from '../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../ui/sheet.tsx';
import { trimmed, type Written } from '../messages/entities.ts';
import { matching, useMembers } from '../messages/mentions.tsx';
import { PollFields, request, unasked, type Asked } from '../messages/new-poll.tsx';
import { hostOf } from '../messages/spans.ts';
import type { Dialog } from '../store/dialog.ts';
import { load, save } from '../store/persist.ts';
import { post } from '../store/outbox.ts';
import { nameOf, person } from '../store/state.ts';
import { number, t } from '../i18n/all.ts';
import { useAsked } from './queries.ts';
import { useField } from './field.tsx';
import { media, type Rights } from './common.tsx';
import { readersOf, textOf } from './post.tsx';
import { tagged } from './tags.ts';
import { say } from './strings.ts';

/** What the server takes. */
const [longest, mostPictures, mostChosen] = [5000, 9, 100];

interface Draft extends Written {
  pictures: readonly Offered[];
  link?: string;
  poll?: Asked;
  readers: Readers;
  wrong?: string;
}

const blank: Draft = { text: '', pictures: [], readers: { kind: 'MEMBERS' } };

const drafts = new Map<number, Promise<Signal<Draft>>>();

/** begun is what was written and not published. The device keeps it with its readers; its pictures last only as long as the page. */
async function begun(conversation: number) {
  const key = `post:${conversation}`;
  const draft = signal({ ...blank, ...(await load<Draft>(key)).get(key) });
  effect(() => {
    const { text, marks, link, poll, readers } = draft.value;
    void save(key, text || link || poll ? { text, marks, link, poll, readers } : undefined);
  });
  return draft;
}

export interface Begin {
  files?: File[];
  poll?: boolean;
}

export async function write(d: Dialog, rights: Rights, { files = [], poll }: Begin = {}) {
  const id = d.conversation_id!;
  if (!drafts.has(id)) drafts.set(id, begun(id));
  const draft = await drafts.get(id)!;
  const kept = files.length || !draft.value.poll?.question.trim() ? undefined : draft.value.poll; // A poll without a question was not meant.
  draft.value = { ...draft.value, poll: poll ? (draft.value.poll ?? unasked) : kept };
  void addPictures(draft, rights, files);
  openSheet(() => <Write dialog={d} rights={rights} draft={draft} />);
}

/** Films count as pictures here, for those who may send them. */
async function addPictures(draft: Signal<Draft>, rights: Rights, files: File[]) {
  const all = await Promise.all(files.slice(0, mostPictures + 1).map(examine));
  const films = rights.includes('SEND_VIDEOS');
  const fits = (f: Offered) => f.kind === 'picture' || (f.kind === 'film' && films);
  const pictures = [...draft.value.pictures, ...all.filter(fits)];
  const wrong =
    pictures.length > mostPictures
      ? say.mostPictures(mostPictures)
      : all.every(fits)
        ? undefined
        : films
          ? say.noMedia
          : ofFiles.noPicture;
  draft.value = { ...draft.value, pictures: pictures.slice(0, mostPictures), wrong };
}

/** addressOf lets people leave out the beginning of a link. */
const addressOf = (typed = '') =>
  !typed.trim() || /^\w+:/.test(typed.trim()) ? typed.trim() : `https://${typed.trim()}`;

export const complete = ({ kind, user_ids }: Readers) => kind !== 'CHOSEN' || Boolean(user_ids?.length);

function Write({ dialog: d, rights, draft }: { dialog: Dialog; rights: Rights; draft: Signal<Draft> }) {
  const conversation_id = d.conversation_id!;
  const { text, pictures, link, poll, readers, wrong } = draft.value;
  const set = (what: Partial<Draft>) => {
    draft.value = { ...draft.value, wrong: undefined, ...what };
  };
  const url = addressOf(link);
  const ready =
    complete(readers) &&
    Boolean(poll ? request(poll) : (text.trim() || pictures.length || url) && (!url || hostOf(url)));
  const submit = (e: Event) => {
    e.preventDefault();
    if (!ready) return;
    const words = text.trim() ? tagged(trimmed(draft.value)) : undefined;
    const said = { text: words, ...(url && { link: { url } }) };
    if (poll) void post('Polls.Create', { conversation_id, readers, ...request(poll)! });
    else if (!pictures.length) void post('Messages.Send', { conversation_id, readers, content: { post: said } });
    else
      postWith('Messages.Send', (add) => ({
        conversation_id,
        readers,
        content: { post: { ...said, items: pictures.map((p) => asItem(p, add)) } },
      }));
    closeSheet();
    draft.value = poll ? { ...draft.value, poll: undefined } : blank; // What was written before the poll is not lost.
  };
  const mayAdd = !poll && rights.includes('SEND_IMAGES');
  const taken = (e: Event, data: DataTransfer | null) => {
    if (!data?.files.length || data.types.includes('text/html')) return;
    e.preventDefault();
    if (mayAdd) void addPictures(draft, rights, [...data.files]);
  };
  const tool = (icon: IconName, name: string, act: () => void, on?: boolean) => (
    <button type="button" class="icon" aria-label={name} title={name} aria-pressed={on} onClick={act}>
      <Icon name={icon} />
    </button>
  );
  return (
    <Sheet title={poll ? t.newPoll : say.newPost}>
      <form
        class="form fixed writing"
        onSubmit={submit}
        onPaste={(e) => taken(e, e.clipboardData)}
        onDragOver={(e) => e.preventDefault()}
        onDrop={(e) => taken(e, e.dataTransfer)}
      >
        <div class="scroll">
          {poll ? (
            <PollFields asked={poll} change={(next) => set({ poll: next })} />
          ) : (
            <>
              <Text conversation={conversation_id} draft={draft} submit={submit} />
              {pictures.length > 0 && (
                <ul class="previews">
                  {pictures.map((p) => (
                    <Preview
                      key={p.file}
                      of={p}
                      remove={() => set({ pictures: pictures.filter((other) => other !== p) })}
                    />
                  ))}
                </ul>
              )}
              {link !== undefined && (
                <label class="field">
                  <Icon name="hook" small />
                  <input
                    inputMode="url"
                    dir="ltr"
                    maxLength={2000}
                    placeholder="https://"
                    aria-label={t.link}
                    aria-invalid={Boolean(url) && !hostOf(url)}
                    value={link}
                    onInput={(e) => set({ link: e.currentTarget.value })}
                  />
                </label>
              )}
            </>
          )}
          {wrong && (
            <p class="small wrong" role="alert">
              {wrong}
            </p>
          )}
        </div>
        <Audience
          conversation={conversation_id}
          page={d.info?.page_of}
          readers={readers}
          set={(next) => set({ readers: next })}
        />
        <footer class="ends">
          {mayAdd &&
            tool('photo', rights.includes('SEND_VIDEOS') ? say.addMedia : say.addPictures, () =>
              askFor(media(rights), true, (files) => void addPictures(draft, rights, files)),
            )}
          {!poll &&
            rights.includes('SEND_LINKS') &&
            tool('hook', say.addLink, () => set({ link: link === undefined ? '' : undefined }), link !== undefined)}
          {rights.includes('SEND_POLLS') &&
            tool('poll', t.poll, () => set({ poll: poll ? undefined : unasked }), Boolean(poll))}
          <span class="grow small faint num">
            {!poll && text.length > longest - 500 && `${number(text.length)} / ${number(longest)}`}
          </span>
          <button class="button main" disabled={!ready}>
            {say.publish}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

function Text<D extends Written>({
  conversation,
  draft,
  submit,
}: {
  conversation: number;
  draft: Signal<D>;
  submit: (e: Event) => void;
}) {
  const field = useField(conversation, draft);
  const keys = (e: KeyboardEvent) => {
    if (!e.isComposing && !field.keys(e) && e.key === 'Enter' && (e.ctrlKey || e.metaKey)) submit(e);
  };
  return (
    <>
      <textarea
        class="draft"
        autofocus
        maxLength={longest}
        placeholder={say.whatIsNew}
        aria-label={say.postText}
        {...field.props}
        onKeyDown={keys}
      />
      {field.offered}
    </>
  );
}

function Preview({ of: { file, kind, poster, duration_ms }, remove }: { of: Offered; remove: () => void }) {
  return (
    <li class="tile">
      <img src={useAddress(kind === 'film' ? poster : file)} alt={file.name} />
      {kind === 'film' && <span class="pill num">{length(duration_ms)}</span>}
      <button type="button" class="icon" aria-label={ofFiles.remove(file.name)} onClick={remove}>
        <Icon name="x" small />
      </button>
    </li>
  );
}

/** Audience chooses who sees a post, and says what that means. Who cannot post any more can still keep a post to themselves. */
export function Audience({
  conversation: conversation_id,
  page,
  readers,
  set,
}: {
  conversation: number;
  page?: string;
  readers: Readers;
  set: (next: Readers) => void;
}) {
  const [{ value: offered }] = useAsked(
    async () => (await call('Posts.Audience', { conversation_id })).audiences ?? [],
    () => false,
  );
  const kind = readers.kind ?? 'MEMBERS';
  const all: AudienceItem[] = offered ?? [{ kind: 'ONLY_ME' }];
  const now = all.find((a) => a.kind === kind);
  const among = (now ? all : [{ kind }, ...all]).map((a) => [a.kind!, say.readers[readersOf(a.kind, page)]] as const);
  const named = readersOf(kind, page);
  const counted = now && offered && (named === 'MEMBERS' || named === 'FOLLOWERS' || named === 'FRIENDS');
  return (
    <div class="readers">
      <ul class="rows">
        <Choice<ReadersKind> name={say.whoSees} now={kind} among={among} set={(to) => set({ kind: to })} />
      </ul>
      <p class="small soft" aria-live="polite">
        {(page ? say.readersOfPage : say.readersSay)[named]} {now?.on_web && say.alsoOnTheWeb}
        {counted && (now.at_most ? say.atMost(now.at_most) : say.nobodyNow)}
      </p>
      {kind === 'CHOSEN' && (
        <Chosen
          conversation={conversation_id}
          ids={readers.user_ids ?? []}
          set={(user_ids) => set({ kind, user_ids })}
        />
      )}
    </div>
  );
}

/** Chosen offers members as an @ does, because only they can be chosen. */
function Chosen({ conversation, ids, set }: { conversation: number; ids: string[]; set: (ids: string[]) => void }) {
  const sought = useSignal('');
  const members = useMembers(conversation, sought.value.trim());
  const found =
    ids.length < mostChosen
      ? matching(
          members.filter((p) => !ids.includes(p.user_id)),
          sought.value.trim(),
        )
      : [];
  const add = (id: string) => {
    set([...ids, id]);
    sought.value = '';
  };
  const keys = (e: KeyboardEvent) => {
    if (e.key !== 'Enter' || e.isComposing) return;
    e.preventDefault();
    if (found[0]) add(found[0].user_id);
  };
  return (
    <>
      <label class="field">
        <Icon name="search" small />
        <input
          type="search"
          placeholder={t.nameOrUsername}
          aria-label={t.nameOrUsername}
          value={sought.value}
          onInput={(e) => {
            sought.value = e.currentTarget.value;
          }}
          onKeyDown={keys}
        />
      </label>
      <p class="chosen">
        {ids.map((id) => (
          <button
            key={id}
            type="button"
            class="chip on"
            aria-label={t.without(nameOf(person(id)))}
            onClick={() => set(ids.filter((other) => other !== id))}
          >
            <span class="cut" dir="auto">
              {nameOf(person(id))}
            </span>
            <Icon name="x" small />
          </button>
        ))}
        {found.map((p) => (
          <button key={p.user_id} type="button" class="chip" onClick={() => add(p.user_id)}>
            <Icon name="plus" small />
            <span class="cut" dir="auto">
              {nameOf(p)}
            </span>
          </button>
        ))}
      </p>
    </>
  );
}

/** edit changes the words of a post. They come back if the server refuses. */
export function edit(item: PostItem, renew: () => Promise<void>) {
  const { conversation_id = 0, seq = 0, content: old = {} } = item;
  const { text = '', entities } = textOf(old);
  const draft = signal<Written>({ text, marks: entities });
  const Edit = () => {
    const ready = Boolean(draft.value.text.trim() || itemsOf(old).length || old.post?.link || takesCaption(old));
    const submit = (e: Event) => {
      e.preventDefault();
      if (!ready) return;
      closeSheet();
      const words = tagged(trimmed(draft.value));
      const content: Content = old.post
        ? { post: { ...old.post, text: words.text ? words : undefined } }
        : old.text
          ? { text: words }
          : withCaption(old, words.text!);
      post('Messages.Edit', { conversation_id, seq, content }).then(renew, () => openSheet(Edit));
    };
    return (
      <Sheet title={say.editPost}>
        <form class="form fixed writing" onSubmit={submit}>
          <div class="scroll">
            <Text conversation={conversation_id} draft={draft} submit={submit} />
          </div>
          <footer class="ends">
            <button class="button main" disabled={!ready}>
              {t.save}
            </button>
          </footer>
        </form>
      </Sheet>
    );
  };
  openSheet(Edit);
}

export const changeReaders = (
  { conversation_id = 0, seq = 0, readers: old = {}, page_of, comments }: PostItem,
  renew: () => Promise<void>,
) =>
  openSheet(() => {
    const readers = useSignal(old);
    const submit = (e: Event) => {
      e.preventDefault();
      closeSheet();
      post('Posts.Change', { conversation_id, seq, readers: readers.value }).then(renew, () => {}); // The page shows the server's sentence.
    };
    return (
      <Sheet title={say.changeReaders}>
        <form class="form scroll" onSubmit={submit}>
          <Audience
            conversation={conversation_id}
            page={page_of}
            readers={readers.value}
            set={(next) => {
              readers.value = next;
            }}
          />
          <p class="small soft">
            {say.changeReadersSays} {comments ? say.onlyFewer : ''}
          </p>
          <footer class="ends">
            <button class="button main" disabled={!complete(readers.value)}>
              {t.save}
            </button>
          </footer>
        </form>
      </Sheet>
    );
  });
