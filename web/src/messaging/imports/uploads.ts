// Uploads the attachments of an export. As with any upload, the server removes their metadata.

import type { Media, Video, Voice } from '@kith/sdk/types';
import { httpCall } from '../../api/http.ts';
import { randomId } from '../../api/session.ts';
import type { KithError } from '../../api/socket.ts';
import { convertImage, hasServerFormat } from '../files/convert.ts';
import { inspectAudio, inspectFile } from '../files/inspect.ts';
import { transfer } from '../files/upload.ts';
import { baseName, SourceError, type Source } from './source.ts';
import type { Attachment } from './transcript.ts';

/** Browsers allow 6 HTTP/1.1 connections per server, and the rest of the app needs some. */
const maxConcurrentUploads = 3;

/** These errors concern one file. Others, such as a full quota, would also affect the next file. */
const fileErrors = ['file_too_large', 'file_rejected', 'too_many_pixels', 'metadata_not_removable'];

const isAboutFile = (error: unknown) =>
  error instanceof SourceError ||
  ['invalid', 'storage'].includes((error as KithError).code) ||
  fileErrors.includes((error as KithError).reason ?? '');

/** Retry runs a request, and repeats it after temporary errors. */
export type Retry = <T>(request: () => Promise<T>) => Promise<T>;

/** Uploaded has the fields that an upload adds to its part of a message. */
type Uploaded = Video & Voice;

export class Uploads {
  /** Exports refer to some files many times, such as stickers. The key is the kind and the path. */
  private readonly byFile = new Map<string, Promise<Uploaded | undefined>>();
  /** The refs that were created for the current batch. */
  private readonly refs = new Set<string>();
  private readonly source: Source;
  private readonly retry: Retry;
  private readonly signal: AbortSignal;

  constructor(source: Source, retry: Retry, signal: AbortSignal) {
    this.source = source;
    this.retry = retry;
    this.signal = signal;
  }

  /** upload uploads the files of one batch. If it fails, it deletes them, so that they do not use up the quota. */
  async upload(attachments: Attachment[]) {
    const queue = [...attachments];
    const errors: unknown[] = [];
    const work = async () => {
      while (queue.length && !errors.length) await this.attach(queue.shift()!).catch((error) => errors.push(error));
    };
    this.refs.clear();
    await Promise.all(Array.from({ length: maxConcurrentUploads }, work));
    if (!errors.length) return;
    for (const ref of this.refs) this.discard(ref);
    throw errors[0];
  }

  private async attach({ kind, path, part }: Attachment) {
    const key = `${kind} ${path}`;
    if (!this.byFile.has(key)) this.byFile.set(key, this.uploadEntry(kind, path).catch(this.skipFile));
    const uploaded = await this.byFile.get(key);
    if (kind === 'video') delete (part as Video).poster; // An export's thumbnails are not uploaded.
    Object.assign(part, uploaded);
  }

  private readonly skipFile = (error: unknown) => {
    if (this.signal.aborted || !isAboutFile(error)) throw error;
    return undefined;
  };

  private async uploadEntry(kind: Attachment['kind'], path: string): Promise<Uploaded | undefined> {
    const blob = await this.source.find(path)?.read(this.signal);
    if (!blob?.size) return undefined;
    const name = baseName(path);
    if (kind === 'image') return { media: await this.sendImage(blob, name) };
    const media = await this.send(blob, name);
    if (kind === 'voice') return { media, ...(await inspectAudio(blob)) };
    if (kind !== 'video') return { media };
    const type = /\.webm$/i.test(name) ? 'video/webm' : 'video/mp4';
    const { width, height, duration_ms, poster } = await inspectFile(new File([blob], name, { type }));
    if (!poster) return { media };
    const posterMedia = await this.send(poster, 'poster.jpg').catch(this.skipFile);
    return { media, width, height, duration_ms, poster: posterMedia && { media: posterMedia } };
  }

  /** sendImage converts an image if the server cannot decode it, or finds it too large. */
  private async sendImage(original: Blob, name: string): Promise<Media> {
    let attempt = 0;
    let image = (await hasServerFormat(original)) ? original : ((await convertImage(original, attempt++)) ?? original);
    for (;;) {
      try {
        return await this.send(image, name);
      } catch (error) {
        const isConvertible = ['invalid_image', 'too_many_pixels'].includes((error as KithError).reason ?? '');
        const copy = isConvertible && (await convertImage(original, attempt++));
        if (!copy) throw error;
        image = copy;
      }
    }
  }

  private async send(blob: Blob, name: string): Promise<Media> {
    const request = { request_id: randomId(), name, bytes: blob.size };
    const { ref = '' } = await this.retry(() => httpCall('Files.Begin', request));
    this.refs.add(ref);
    try {
      await this.retry(() => transfer(ref, blob, this.signal));
    } catch (error) {
      this.discard(ref);
      throw error;
    }
    return { ref };
  }

  private discard(ref: string) {
    this.refs.delete(ref);
    httpCall('Files.Delete', { request_id: randomId(), ref }).catch(() => {}); // An unused file also expires.
  }
}
