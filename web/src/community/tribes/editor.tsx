// The editor for new and existing posts. It shows a post's audience before the user publishes.

import { effect, signal, useSignal, type Signal } from '@preact/signals';
import { call } from '../../api/socket.ts';
import type { AlbumItem, AudienceItem, Content, PostItem, Readers, ReadersKind } from '@kith/sdk/types';
import { PreviewBar, useDraftPreview } from '../../messaging/cards/draft-preview.tsx';
import { isHosted, refOf, takesCaption, withCaption, textOf } from '../../store/message-content.ts';
import { filesOf, openFilePicker } from '../../components/file-picker.ts';
import { inspectFile, type PickedFile } from '../../messaging/files/inspect.ts';
import { formatPlayTime } from '../../i18n/play-time.ts';
import { useObjectUrl } from '../../messaging/files/common.tsx';
import { asItem, enqueueWithFiles, type AddFile } from '../../messaging/files/send.ts';
import { strings as ofFiles } from '../../messaging/files/strings.ts';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { Select } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import type { RichText } from '../../components/text/entities.ts';
import { parseMarkdown, toMarkdown } from '../../components/text/markdown.ts';
import { matching, useMembers } from '../../messaging/messages/mentions.tsx';
import { PollFields, request, emptyPoll, type PollDraft } from '../../messaging/messages/new-poll.tsx';
import { hostOf } from '@kith/sdk/rich-text/spans';
import { unformattedMenu } from '../../components/text/unformatted-menu.ts';
import type { Dialog } from '../../store/dialog.ts';
import { load, save } from '../../store/persist.ts';
import { checkOutboxRoom, enqueue } from '../../store/outbox.ts';
import { nameOf, person } from '../../store/state.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import { useQuery } from '../../store/queries.ts';
import { useField } from './field.tsx';
import { media, type Rights } from './common.tsx';
import { readersOf } from './post.tsx';
import { withHashtags } from './tags.ts';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import { strings } from './strings.ts';
import { isOffered } from './audiences.ts';
import { useFile } from '../../messaging/files/fetch.ts';

/** These match the server's limits. */
const [longest, maxImages, mostChosen] = [5000, 9, 100];

interface Draft extends RichText {
  images: readonly PickedFile[];
  link?: string;
  poll?: PollDraft;
  readers: Readers;
  wrong?: string;
}

const blank: Draft = { text: '', images: [], readers: { kind: 'MEMBERS' } };

const drafts = new Map<number, Promise<Signal<Draft>>>();

/**
 * begun loads a conversation's post draft and saves it to the device on every change. Its images have
 * their own row, so that typing does not rewrite them.
 */
async function begun(conversation: number) {
  const key = `post:${conversation}`;
  const imagesKey = `post-images:${conversation}`;
  let savedImages = (await load<Draft['images']>(imagesKey)).get(imagesKey) ?? [];
  const draft = signal({ ...blank, ...(await load<Draft>(key)).get(key), images: savedImages });
  effect(() => {
    const { text, marks, link, poll, readers, images } = draft.value;
    void save(key, text || link || poll || images.length ? { text, marks, link, poll, readers } : undefined);
    if (images !== savedImages) void save(imagesKey, images.length ? images : undefined);
    savedImages = images;
  });
  return draft;
}

export interface EditorOptions {
  files?: File[];
  poll?: boolean;
}

export async function openPostEditor(d: Dialog, rights: Rights, { files = [], poll }: EditorOptions = {}) {
  const id = d.conversation_id!;
  if (!drafts.has(id)) drafts.set(id, begun(id));
  const draft = await drafts.get(id)!;
  // Discard a draft poll that has no question.
  const kept = files.length || !draft.value.poll?.question.trim() ? undefined : draft.value.poll;
  draft.value = { ...draft.value, poll: poll ? (draft.value.poll ?? emptyPoll) : kept };
  void addImages(draft, rights, files);
  openSheet(() => <PostEditor dialog={d} rights={rights} draft={draft} />);
}

/** addImages attaches images to the draft. It also accepts videos if the user has the SEND_VIDEOS right. */
async function addImages<D extends Pick<Draft, 'images' | 'wrong'>>(
  draft: Signal<D>,
  rights: Rights,
  files: File[],
  room = maxImages,
) {
  if (!files.length) return;
  const all = await Promise.all(files.slice(0, maxImages + 1).map(inspectFile));
  const videos = rights.includes('SEND_VIDEOS');
  const fits = (f: PickedFile) => f.kind === 'image' || (f.kind === 'video' && videos);
  const images = [...draft.value.images, ...all.filter(fits)];
  const wrong =
    images.length > room
      ? strings.maxImages(maxImages)
      : all.every(fits)
        ? undefined
        : videos
          ? strings.noMedia
          : ofFiles.noImage;
  draft.value = { ...draft.value, images: images.slice(0, room), wrong };
}

/** addressOf prepends "https://" to a URL that has no scheme. */
const addressOf = (typed = '') =>
  !typed.trim() || /^\w+:/.test(typed.trim()) ? typed.trim() : `https://${typed.trim()}`;

export const isValidAudience = ({ kind, user_ids }: Readers) => kind !== 'CHOSEN' || Boolean(user_ids?.length);

function PostEditor({ dialog: d, rights, draft }: { dialog: Dialog; rights: Rights; draft: Signal<Draft> }) {
  const conversation_id = d.conversation_id!;
  const { text, images, link, poll, readers, wrong } = draft.value;
  const set = (what: Partial<Draft>) => {
    draft.value = { ...draft.value, wrong: undefined, ...what };
  };
  const url = addressOf(link);
  const preview = useDraftPreview(conversation_id, !poll && hostOf(url) ? [url] : []);
  const ready =
    isValidAudience(readers) &&
    Boolean(poll ? request(poll) : (text.trim() || images.length || url) && (!url || hostOf(url)));
  const submit = (e: Event, parse = parseMarkdown) => {
    e.preventDefault();
    if (!ready || !checkOutboxRoom()) return;
    const words = text.trim() ? withHashtags(parse(draft.value)) : undefined;
    const said = { text: words, ...(url && { link: preview?.ready() ?? { url } }) };
    if (poll) void enqueue('Polls.Create', { conversation_id, readers, ...request(poll)! });
    else if (!images.length) void enqueue('Messages.Send', { conversation_id, readers, content: { post: said } });
    else
      enqueueWithFiles('Messages.Send', (add) => ({
        conversation_id,
        readers,
        content: { post: { ...said, items: images.map((p) => asItem(p, add)) } },
      }));
    closeSheet();
    draft.value = poll ? { ...draft.value, poll: undefined } : blank; // After publishing a poll, keep the text draft.
  };
  const mayAdd = !poll && rights.includes('SEND_IMAGES');
  const taken = (e: ClipboardEvent | DragEvent) => {
    const files = filesOf(e);
    if (!files?.length) return;
    e.preventDefault();
    if (mayAdd) void addImages(draft, rights, files);
  };
  const tool = (icon: IconName, name: string, act: () => void, on?: boolean) => (
    <button type="button" class="icon" aria-label={name} title={name} aria-pressed={on} onClick={act}>
      <Icon name={icon} />
    </button>
  );
  return (
    <Sheet title={poll ? t.newPoll : strings.newPost}>
      <form
        class="form fixed editing-form"
        onSubmit={submit}
        onPaste={taken}
        onDragOver={(e) => e.preventDefault()}
        onDrop={taken}
      >
        <div class="scroll">
          {poll ? (
            <PollFields draft={poll} change={(next) => set({ poll: next })} />
          ) : (
            <>
              <Text conversation={conversation_id} draft={draft} submit={submit} />
              {images.length > 0 && (
                <ul class="previews">
                  {images.map((p) => (
                    <Preview
                      key={p.file}
                      of={p}
                      remove={() => set({ images: images.filter((other) => other !== p) })}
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
              <PreviewBar preview={preview} />
            </>
          )}
          {wrong && (
            <p class="small error-text" role="alert">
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
        <footer class="form-actions">
          {mayAdd &&
            tool('photo', rights.includes('SEND_VIDEOS') ? strings.addMedia : strings.addImages, () =>
              openFilePicker(media(rights), true, (files) => void addImages(draft, rights, files)),
            )}
          {!poll &&
            rights.includes('SEND_LINKS') &&
            tool('hook', strings.addLink, () => set({ link: link === undefined ? '' : undefined }), link !== undefined)}
          {rights.includes('SEND_POLLS') &&
            tool('poll', t.poll, () => set({ poll: poll ? undefined : emptyPoll }), Boolean(poll))}
          <span class="grow small faint num">
            {!poll && text.length > longest - 500 && `${formatNumber(text.length)} / ${formatNumber(longest)}`}
          </span>
          <button class="button main" disabled={!ready} onContextMenu={poll ? undefined : unformattedMenu(submit)}>
            {strings.publish}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

function Text<D extends RichText>({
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
    if (!field.keys(e) && e.key === 'Enter' && (e.ctrlKey || e.metaKey)) submit(e);
  };
  return (
    <>
      <textarea
        class="draft"
        autofocus
        maxLength={longest}
        placeholder={strings.whatIsNew}
        aria-label={strings.postText}
        {...field.props}
        onKeyDown={keys}
      />
      {field.offered}
    </>
  );
}

function Preview({ of: { file, kind, poster, duration_ms }, remove }: { of: PickedFile; remove: () => void }) {
  return (
    <li class="tile">
      <img src={useObjectUrl(kind === 'video' ? poster : file)} alt={file.name} />
      {kind === 'video' && <span class="pill num">{formatPlayTime(duration_ms)}</span>}
      <button type="button" class="icon" aria-label={ofFiles.remove(file.name)} onClick={remove}>
        <Icon name="x" small />
      </button>
    </li>
  );
}

/** SavedPreview is like Preview, for a photo or video that the post already has. */
function SavedPreview({
  of,
  post,
  number,
  remove,
}: {
  of: AlbumItem;
  post: PostItem;
  number: number;
  remove: () => void;
}) {
  const ref = (of.image ?? of.video?.poster)?.media?.ref;
  const { url } = useFile(
    isHosted(ref) ? { ref, conversation_id: post.conversation_id, seq: post.seq } : undefined,
    'small',
  );
  const name = `${of.video ? t.video : t.photo} ${number}`;
  return (
    <li class="tile">
      {url && <img src={url} alt={name} />}
      <button type="button" class="icon" aria-label={ofFiles.remove(name)} onClick={remove}>
        <Icon name="x" small />
      </button>
    </li>
  );
}

/**
 * Audience selects who can see a post and explains the selection. A user who can no longer post can still
 * choose "Only you".
 */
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
  const [{ value: offered }] = useQuery(
    async () => (await call('Posts.Audience', { conversation_id })).audiences ?? [],
    () => false,
  );
  const kind = readers.kind ?? 'MEMBERS';
  const all: AudienceItem[] = offered?.filter(isOffered) ?? [{ kind: 'ONLY_ME' }];
  const now = all.find((a) => a.kind === kind);
  const among = (now ? all : [{ kind }, ...all]).map(
    (a) => [a.kind!, strings.readers[readersOf(a.kind, page)]] as const,
  );
  const named = readersOf(kind, page);
  const counted = now && offered && (named === 'MEMBERS' || named === 'FOLLOWERS' || named === 'FRIENDS');
  return (
    <div class="readers">
      <ul class="rows">
        <Select<ReadersKind> name={strings.whoSees} now={kind} among={among} set={(to) => set({ kind: to })} />
      </ul>
      <p class="small soft" aria-live="polite">
        {(page ? strings.readersOfPage : strings.readersSay)[named]} {now?.on_web && strings.alsoOnTheWeb}
        {counted && (now.at_most ? strings.atMost(now.at_most) : strings.nobodyNow)}
      </p>
      {kind === 'CHOSEN' && (
        <ReaderPicker
          conversation={conversation_id}
          ids={readers.user_ids ?? []}
          set={(user_ids) => set({ kind, user_ids })}
        />
      )}
    </div>
  );
}

/**
 * ReaderPicker selects specific users as a post's audience. Only members are eligible, so it reuses the
 * @mention search.
 */
function ReaderPicker({
  conversation,
  ids,
  set,
}: {
  conversation: number;
  ids: string[];
  set: (ids: string[]) => void;
}) {
  const query = useSignal('');
  const members = useMembers(conversation, query.value.trim());
  const found =
    ids.length < mostChosen
      ? matching(
          members.filter((p) => !ids.includes(p.user_id)),
          query.value.trim(),
        )
      : [];
  const add = (id: string) => {
    set([...ids, id]);
    query.value = '';
  };
  const keys = (e: KeyboardEvent) => {
    if (e.key !== 'Enter') return;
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
          value={query.value}
          onInput={(e) => {
            query.value = e.currentTarget.value;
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
            <span class="truncate" dir="auto">
              {nameOf(person(id))}
            </span>
            <Icon name="x" small />
          </button>
        ))}
        {found.map((p) => (
          <button key={p.user_id} type="button" class="chip" onClick={() => add(p.user_id)}>
            <Icon name="plus" small />
            <span class="truncate" dir="auto">
              {nameOf(p)}
            </span>
          </button>
        ))}
      </p>
    </>
  );
}

/** OnWebNote warns the editor of a post or an event that it is on a public web page. */
export function OnWebNote({ conversation_id = 0, seq }: { conversation_id?: number; seq?: number }) {
  const [{ value: onWeb }] = useQuery(
    async () => Boolean((await call('Posts.Get', { conversation_id, seq })).post?.on_web),
    () => false,
  );
  return onWeb ? <p class="small soft">{strings.changesOnTheWeb}</p> : null;
}

/**
 * edit opens the editor for a post's text and photos. If the server rejects the edit, the editor reopens with the
 * user's changes.
 */
export function edit(item: PostItem, renew: () => Promise<void>, rights: Rights = []) {
  const { conversation_id = 0, seq = 0, content: old = {} } = item;
  const form = `post ${conversation_id} ${seq}`;
  const Edit = () => {
    const draft = useDraft(form, 'text', toMarkdown(textOf(old)), true);
    const kept = useDraft(form, 'items', old.post?.items ?? [], true);
    const added = useDraft<Pick<Draft, 'images' | 'wrong'>>(form, 'added', { images: [] });
    const { images, wrong } = added.value;
    const ready = Boolean(
      draft.value.text.trim() || kept.value.length || images.length || old.post?.link || takesCaption(old),
    );
    const pick = () =>
      openFilePicker(
        media(rights),
        true,
        (files) => void addImages(added, rights, files, maxImages - kept.value.length),
      );
    const submit = (e: Event, parse = parseMarkdown) => {
      e.preventDefault();
      if (!ready) return;
      closeSheet();
      const words = withHashtags(parse(draft.value));
      const request = (add?: AddFile) => {
        const items = [...kept.value, ...images.map((p) => asItem(p, add!))];
        const post = { ...old.post, text: words.text ? words : undefined, items: items.length ? items : undefined };
        const content: Content = old.post ? { post } : old.text ? { text: words } : withCaption(old, words);
        return { conversation_id, seq, content };
      };
      const edited = images.length ? enqueueWithFiles('Messages.Edit', request) : enqueue('Messages.Edit', request());
      submitDraft(form, edited).then(renew, () => openSheet(Edit));
    };
    return (
      <Sheet title={strings.editPost}>
        <form class="form fixed editing-form" onSubmit={submit}>
          <div class="scroll">
            <Text conversation={conversation_id} draft={draft} submit={submit} />
            {kept.value.length + images.length > 0 && (
              <ul class="previews">
                {kept.value.map((one, index) => (
                  <SavedPreview
                    key={refOf(one)}
                    of={one}
                    post={item}
                    number={index + 1}
                    remove={() => {
                      kept.value = kept.value.filter((other) => other !== one);
                    }}
                  />
                ))}
                {images.map((p) => (
                  <Preview
                    key={p.file}
                    of={p}
                    remove={() => {
                      added.value = { images: images.filter((other) => other !== p) };
                    }}
                  />
                ))}
              </ul>
            )}
            {wrong && (
              <p class="small error-text" role="alert">
                {wrong}
              </p>
            )}
          </div>
          <OnWebNote conversation_id={conversation_id} seq={seq} />
          <footer class="form-actions">
            {old.post && rights.includes('SEND_IMAGES') && (
              <button type="button" class="button plain" onClick={pick}>
                <Icon name="photo" small />
                {rights.includes('SEND_VIDEOS') ? strings.addMedia : strings.addImages}
              </button>
            )}
            <button class="button main" disabled={!ready} onContextMenu={unformattedMenu(submit)}>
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
    const form = `post readers ${conversation_id} ${seq}`;
    const readers = useDraft(form, 'readers', old, true);
    const submit = (e: Event) => {
      e.preventDefault();
      closeSheet();
      submitDraft(form, enqueue('Posts.Change', { conversation_id, seq, readers: readers.value })).then(
        renew,
        () => {},
      ); // The outbox shows the error in a toast.
    };
    return (
      <Sheet title={strings.changeReaders}>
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
            {strings.changeReadersDescription} {comments ? strings.onlyFewer : ''}
          </p>
          <footer class="form-actions">
            <button class="button main" disabled={!isValidAudience(readers.value)}>
              {t.save}
            </button>
          </footer>
        </form>
      </Sheet>
    );
  });
