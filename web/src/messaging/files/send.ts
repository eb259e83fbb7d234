// Queues files in the outbox and cancels queued uploads.

import { signal } from '@preact/signals';
import { httpCall } from '../../api/http.ts';
import type { Method, Request } from '../../api/socket.ts';
import { randomId } from '../../api/session.ts';
import type { AlbumItem, Content, Text } from '@kith/sdk/types';
import { isEncrypted } from '../../store/encrypted.ts';
import { isSecret } from '../../store/encryption.ts';
import { confirm } from '../../ui/sheet.tsx';
import { setDraft, draftIn, saveDraft } from '../../store/drafts.ts';
import { load, save } from '../../store/persist.ts';
import { lastSeq } from '@kith/sdk/log';
import {
  autoDelete,
  discard,
  outbox,
  enqueue,
  uploading,
  type PendingFile,
  type OutboxItem,
} from '../../store/outbox.ts';
import { log } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { encryptedPrefix, itemsOf, textOf, withCaption } from '../../store/message-content.ts';
import { splitIntoAlbums, type PickedFile } from './inspect.ts';
import { requeue } from '../../components/unsend.ts';
import { offerUndo } from '../../ui/undo.tsx';
import { strings } from './strings.ts';

/** progress holds the uploaded byte count by outbox item ID. It is shared across tabs. */
export const progress = signal<Readonly<Record<string, { bytes?: number; waits?: boolean } | undefined>>>({});
const tabs = new BroadcastChannel('kith-progress');
const note = ([id, now]: [string, (typeof progress.value)[string]]) => {
  progress.value = Object.fromEntries(
    Object.entries({
      ...progress.value,
      [id]: now && { ...now, bytes: now.bytes ?? progress.value[id]?.bytes },
    }).filter(([, p]) => p),
  );
};
tabs.onmessage = (event) => note(event.data);
export const reportProgress = (...news: Parameters<typeof note>[0]) => {
  note(news);
  tabs.postMessage(news);
};

/** In-memory copies of the files queued by this tab, in case browser storage is full. */
const here = new Map<string, Blob[]>();
outbox.subscribe((all) => {
  for (const id of here.keys()) if (!all.some((s) => s.id === id)) here.delete(id);
});

/** blobsOf returns the blobs of an outbox item, indexed by part. */
export const blobsOf = async (id: string) => here.get(id) ?? storedBlobs(id);
const storedBlobs = async (id: string) => (await load<Blob[]>(`blobs:${id}`)).get(`blobs:${id}`);

/** blobToUpload returns the bytes of part i, or of its converted copy. Copies are stored after the picked files. */
export async function blobToUpload({ id, parts }: OutboxItem, i: number) {
  const index = parts![i]!.conversions ? parts!.length + i : i;
  const local = here.get(id)?.[index];
  return local?.size === parts![i]!.bytes ? local : (await storedBlobs(id))?.[index]; // Another tab may have converted it.
}

/** saveConverted stores the converted copy of part i, unless the item has been discarded. */
export async function saveConverted({ id, parts }: OutboxItem, i: number, copy: Blob) {
  const blobs = [...((await blobsOf(id)) ?? [])];
  if (!outbox.peek().some((s) => s.id === id)) return;
  blobs[parts!.length + i] = copy;
  here.set(id, blobs);
  await save(`blobs:${id}`, blobs);
}

/** AddFile registers a file for upload and returns a placeholder ref to use in the request. */
export type AddFile = (blob: Blob, name: string, mode?: PendingFile['mode']) => { ref: string; bytes: number };

/** enqueueWithFiles queues a request that is sent after its files have been uploaded. */
export function enqueueWithFiles<M extends Method>(
  method: M,
  make: (add: AddFile) => Omit<Request<M>, 'request_id'>,
  more?: Pick<OutboxItem, 'afterSeq' | 'batch' | 'isCopy'>,
) {
  const [id, parts, blobs] = [randomId(), [] as PendingFile[], [] as Blob[]];
  const request = make((blob, name, mode) => {
    const ref = `new-${randomId()}`;
    const mime = mode === 'document' || mode === 'original' ? '' : blob.type.split(';')[0]!;
    parts.push({ as: ref, name, mime, bytes: blob.size, mode });
    blobs.push(blob);
    return { ref, bytes: blob.size };
  });
  void save(`blobs:${id}`, blobs);
  const encrypt = method === 'Messages.Send' && isEncrypted((request as Request<'Messages.Send'>).conversation_id);
  const reply = enqueue(method, request, {
    ...more,
    id,
    parts: encrypt ? parts.map((p) => ({ ...p, encrypt })) : parts,
  });
  here.set(id, blobs);
  return reply;
}

type Reply = Request<'Messages.Send'>['reply'];

function send(conversation_id: number, contents: ((add: AddFile) => Content)[], caption: Text, reply: Reply) {
  const more = { afterSeq: lastSeq(log(conversation_id).value) ?? 0, batch: randomId() };
  for (const [i, content] of contents.entries()) {
    enqueueWithFiles(
      'Messages.Send',
      (add) => ({
        conversation_id,
        content: i || !caption.text ? content(add) : withCaption(content(add), caption),
        ...(!i && reply && { reply }),
      }),
      more,
    );
  }
}

/** takeReply removes the reply target from the draft and returns it. */
export function takeReply(conversation: number): Reply {
  const seq = draftIn(conversation).reply_seq;
  setDraft(conversation, { reply_seq: undefined });
  saveDraft(conversation);
  return seq ? { seq } : undefined;
}

const asDocument =
  (blob: Blob, name: string, original: boolean) =>
  (add: AddFile): Content => ({ file: { media: add(blob, name, original ? 'original' : 'document'), name } });

export function asItem(
  { file, kind, width, height, duration_ms, poster, animation }: PickedFile,
  add: AddFile,
): AlbumItem {
  if (kind === 'image') return { image: { media: add(file, file.name, 'image'), width, height, animation } };
  return {
    video: {
      poster: poster && { media: add(poster, 'poster.jpg') },
      media: add(file, file.name),
      width,
      height,
      duration_ms,
      animation,
    },
  };
}

/**
 * sendFiles sends images and videos as albums, followed by the documents. The caption goes on the first
 * message.
 */
export function sendFiles(
  conversation: number,
  files: readonly PickedFile[],
  how: { caption: Text; documents: boolean; original: boolean; once: boolean },
) {
  const shown = files.filter((f) => f.kind !== 'document' && !how.documents);
  const albums = splitIntoAlbums(shown).map((some) => (add: AddFile): Content => {
    const items = some.map((f) => asItem(f, add));
    return items.length > 1
      ? { album: { items } }
      : how.once
        ? { image: { ...items[0]!.image, once: true } }
        : items[0]!;
  });
  send(
    conversation,
    [...albums, ...files.filter((f) => !shown.includes(f)).map((f) => asDocument(f.file, f.file.name, how.original))],
    how.caption,
    takeReply(conversation),
  );
  if (how.once || isSecret(conversation) || autoDelete(conversation).value) return; // These must leave no copy.
  for (const { file, kind, animation } of shown)
    if (animation && kind === 'image') import('../gifs/recent.ts').then((m) => m.addRecent(file)).catch(() => {}); // The list is optional.
}

export const voiceFileName = ({ type }: Blob) =>
  `voice.${/mp4/.test(type) ? 'm4a' : /ogg/.test(type) ? 'ogg' : 'webm'}`;

export function sendVoice(conversation: number, sound: Blob, duration_ms: number, waveform: string) {
  send(
    conversation,
    [(add) => ({ voice: { media: add(sound, voiceFileName(sound)), duration_ms, waveform } })],
    {},
    takeReply(conversation),
  );
}

/** confirmOriginals offers to resend rejected files as documents with all their metadata. */
export const confirmOriginals = (sending: OutboxItem<'Messages.Send'>) =>
  confirm(t.sendOriginal, strings.originalHint, t.send, () => void sendOriginals(sending));

async function sendOriginals({
  id,
  parts = [],
  request: { conversation_id, content, reply },
}: OutboxItem<'Messages.Send'>) {
  const blobs = await blobsOf(id);
  if (!blobs) return;
  const refs = itemsOf(content).map((item) => (item.image ?? item.video)?.media?.ref); // Excludes video posters.
  send(
    conversation_id!,
    parts.flatMap((p, i) =>
      content?.file || refs.includes(p.as) ? [asDocument(blobs[i]!, (blobs[i] as File).name ?? p.name, true)] : [],
    ),
    textOf(content),
    reply,
  );
  await cancel(id);
}

/** cancel discards a pending message and deletes its uploaded files from the server. */
async function cancel(id: string) {
  const item = await takeBack(id);
  if (item) deleteUploads(item);
}

/** cancelWithUndo is like cancel, but keeps the uploaded files while the user can undo it. */
export async function cancelWithUndo(...ids: string[]) {
  const taken: { item: OutboxItem; blobs?: Blob[] }[] = [];
  await Promise.all(
    ids.map(async (id) => {
      const blobs = await blobsOf(id);
      const item = await takeBack(id);
      if (item) taken.push({ item, blobs });
    }),
  );
  if (!taken.length) return;
  const undo = async () => {
    await Promise.all(taken.map(({ item, blobs }) => save(`blobs:${item.id}`, blobs)));
    for (const { item, blobs } of taken) {
      requeue(item);
      if (blobs) here.set(item.id, blobs);
    }
  };
  const commit = () => {
    for (const { item } of taken) deleteUploads(item);
  };
  offerUndo(() => void undo(), commit);
}

/** takeBack removes a message from the outbox and returns it, unless it may already be sent. */
async function takeBack(id: string) {
  const stored = (await load<OutboxItem>(`outbox:${id}`)).get(`outbox:${id}`); // Another tab may have uploaded more.
  const item = stored ?? outbox.value.find((s) => s.id === id);
  if (!item || !(item.error || uploading(item) || outbox.value.some((s) => s.id === id && s.held))) return undefined;
  discard(id);
  return item;
}

function deleteUploads({ parts = [] }: OutboxItem) {
  for (const { ref, secret } of parts) {
    if (ref && secret)
      httpCall('EncryptedFiles.Delete', {
        id: ref.slice(encryptedPrefix.length),
        delete_token: secret.delete_token,
      }).catch(() => {}); // It also expires by itself.
    else if (ref) void enqueue('Files.Delete', { ref });
  }
}
