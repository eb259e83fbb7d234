// Forwards from or to an encrypted chat. Files are downloaded and uploaded again, so that a copy shares no ID or key
// with its original. A shared file would show the server that the chats are related, and would expire with the original.
// The server can still compare the sizes and times of the two transfers.

import { lastSeq, type Message } from '@kith/sdk/log';
import type { AlbumItem, Content, Image, Media, Text } from '@kith/sdk/types';
import { KithError } from '../../api/socket.ts';
import { randomId } from '../../api/session.ts';
import { formatBytes } from '../../i18n/index.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { itemsOf, maxEncryptedBytes, textOf, withCaption } from '../../store/message-content.ts';
import { enqueue } from '../../store/outbox.ts';
import { log } from '../../store/state.ts';
import { attachmentPlace, fetchFile, toFileError } from '../files/fetch.ts';
import { enqueueWithFiles, voiceFileName, type AddFile } from '../files/send.ts';
import { strings } from '../files/strings.ts';

/** A Copy is a message's content with its files, by ref. */
export interface Copy {
  content: Content;
  files: Map<string | undefined, Blob>;
}

/** maxTotalBytes limits the files of one forward, which the browser holds until they are uploaded. */
const maxTotalBytes = maxEncryptedBytes;

const mediaOf = (c: Content = {}): Media[] =>
  [...itemsOf(c).flatMap(({ image, video }) => [image, video, video?.poster]), c.voice, c.file].flatMap(
    (part) => part?.media ?? [],
  );

/** downloadCopies fetches the files of messages. It rejects with an error that can be shown. */
export async function downloadCopies(conversation: number, messages: readonly Message[]): Promise<Copy[]> {
  const bytes = messages.flatMap((m) => mediaOf(m.body.content)).reduce((sum, media) => sum + (media.bytes ?? 0), 0);
  if (bytes > maxTotalBytes) throw new KithError('too_large', strings.tooLargeToForward(formatBytes(maxTotalBytes)));
  const copies: Copy[] = [];
  for (const message of messages) {
    const files: Copy['files'] = new Map();
    for (const { ref } of mediaOf(message.body.content)) {
      const file = await fetchFile(attachmentPlace(ref, conversation, message), '').catch((error) => {
        throw new KithError('invalid', strings.troubles[toFileError(error)]);
      });
      files.set(ref, file);
    }
    copies.push({ content: message.body.content!, files });
  }
  return copies;
}

/** sendCopies queues copies in order. Only an encrypted chat can label them as forwarded. */
export function sendCopies(conversation_id: number, copies: readonly Copy[]) {
  const options = { afterSeq: lastSeq(log(conversation_id).value) ?? 0, batch: randomId(), isCopy: true };
  const request = { conversation_id, ...(isEncrypted(conversation_id) && { forwarded: true }) };
  const mode = isEncrypted(conversation_id) ? 'original' : 'document'; // Cleaning on the device would re-encode an image.
  for (const copy of copies) {
    if (copy.files.size)
      void enqueueWithFiles('Messages.Send', (add) => ({ ...request, content: withFiles(copy, add, mode) }), options);
    else void enqueue('Messages.Send', { ...request, content: withoutFiles(copy.content) }, options);
  }
}

/** Other entities would notify a user, or refer to the source chat. */
const formatting = /^(bold|italic|underline|strike|spoiler|code|pre|quote|link|url|hashtag)$/;

function copyText(content: Content): Text {
  const { text, entities } = textOf(content);
  return { text, entities: entities?.filter((e) => formatting.test(e.type ?? '')) };
}

function withoutFiles(content: Content): Content {
  if (content.text) return { text: copyText(content) };
  if (!content.link) return content;
  const { url, title, description } = content.link;
  return { link: { url, title, description } };
}

function withFiles({ content, files }: Copy, add: AddFile, documentMode: 'original' | 'document'): Content {
  const blobOf = (part: { media?: Media }) => files.get(part.media?.ref)!;
  const copyImage = (image: Image, mode?: 'image'): Image => ({
    media: add(blobOf(image), 'image', mode),
    width: image.width,
    height: image.height,
  });
  const copyItem = ({ image, video }: AlbumItem): AlbumItem => {
    if (!video) return { image: copyImage(image!, 'image') };
    const { width, height, duration_ms, animation, poster } = video;
    const media = add(blobOf(video), 'video');
    return { video: { media, width, height, duration_ms, animation, poster: poster && copyImage(poster) } };
  };
  const { voice, file, album } = content;
  if (voice) {
    const blob = blobOf(voice);
    const sound = blob.slice(0, blob.size, blob.type.replace('video/', 'audio/')); // Both use the same containers.
    return {
      voice: { media: add(sound, voiceFileName(sound)), duration_ms: voice.duration_ms, waveform: voice.waveform },
    };
  }
  if (file) {
    const media = add(blobOf(file), file.name ?? 'file', documentMode);
    return withCaption({ file: { media, name: file.name } }, copyText(content));
  }
  const items = itemsOf(content).map(copyItem);
  return withCaption(album ? { album: { items } } : items[0]!, copyText(content));
}
