// Queues files in the outbox and cancels queued uploads.

import type { AddFile } from '@kith/sdk';
import { kith } from '../../api/client.ts';
import { httpCall } from '../../api/http.ts';
import type { Request } from '../../api/socket.ts';
import { randomId } from '../../api/session.ts';
import type { AlbumItem, Content, Text } from '@kith/sdk/types';
import { isSecret } from '../../store/encryption.ts';
import { confirm } from '../../ui/sheet.tsx';
import { setDraft, draftIn, saveDraft } from '../../store/drafts.ts';
import { load } from '../../store/persist.ts';
import { lastSeq } from '@kith/sdk/log';
import {
  autoDelete,
  discard,
  outbox,
  checkOutboxRoom,
  enqueue,
  reportIfFull,
  uploading,
  type OutboxItem,
} from '../../store/outbox.ts';
import { log } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { encryptedPrefix, itemsOf, textOf, withCaption } from '../../store/message-content.ts';
import { splitIntoAlbums, type PickedFile } from './inspect.ts';
import { requeue } from './unsend.ts';
import { offerUndo } from '../../ui/undo.tsx';
import { animationSends } from '../../slots/chat.ts';
import { strings } from './strings.ts';

export type { AddFile };

/** blobsOf returns the blobs of an outbox item, indexed by part. */
export const blobsOf = (id: string) => kith.queuedFiles(id);

/** enqueueWithFiles queues a request that is sent after its files have been uploaded. */
export const enqueueWithFiles: typeof kith.submitWithFiles = (...args) => reportIfFull(kith.submitWithFiles(...args));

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
  for (const { file, kind, animation } of shown) if (animation && kind === 'image') animationSends.all(file);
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
  if (!blobs || !checkOutboxRoom()) return;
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
  const undo = () => {
    for (const { item, blobs } of taken) requeue(item, blobs);
  };
  const commit = () => {
    for (const { item } of taken) deleteUploads(item);
  };
  offerUndo(undo, commit);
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
