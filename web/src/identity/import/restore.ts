// Writes the contents of an export to the current account. It uses only ordinary API methods, so a forged
// archive can do no more than the user can.
//
// Duplicates are recognized by content, because request IDs expire, and a list in one browser is not available on
// another device. Posts from tribes go to the user's page, because the tribe may not exist on this server.

import { randomId } from '../../api/session.ts';
import { KithError, call, type Method, type Request } from '../../api/socket.ts';
import { retryDelay } from '../../messaging/files/fetch.ts';
import { transfer } from '../../messaging/files/upload.ts';
import { me } from '../../store/state.ts';
import { fingerprint, mediaOf, toPost, type Contents, type ExportedPost } from './contents.ts';
import { usersMay } from '../../store/message-limits.ts';

/** The parts in import order. Privacy is first, so that the profile is never shown to the wrong audience. */
export const parts = ['privacy', 'profile', 'photo', 'posts'] as const;
export type Part = (typeof parts)[number];

/** ItemResult is the outcome of importing one setting or post. */
export interface ItemResult {
  part: Part;
  outcome: 'imported' | 'existing' | 'failed';
  error?: string;
}

/** After this many temporary failures of one request, the import stops. */
const maxAttempts = 10;
/** The largest page that Posts.OfPerson returns. */
const postsPerPage = 50;

/** A Task imports one item. It resolves to 'existing' if the account already has the item. */
type Task = () => Promise<unknown>;

/** Importer runs one import. Aborting its signal stops it before the next request. */
export class Importer {
  readonly #contents: Contents;
  readonly #signal: AbortSignal;
  /** The number of posts on the user's page, by fingerprint, that no exported post has matched yet. */
  #unmatched?: Map<string, number>;
  #page?: number;

  constructor(contents: Contents, signal: AbortSignal) {
    this.#contents = contents;
    this.#signal = signal;
  }

  /** count returns the number of items in a part. */
  count(part: Part) {
    return this.#tasks(part).length;
  }

  /** run yields a result per item. It continues after a rejected item, and throws if stopped or offline. */
  async *run(chosen: readonly Part[]): AsyncGenerator<ItemResult> {
    for (const part of parts.filter((p) => chosen.includes(p)))
      for (const task of this.#tasks(part)) {
        try {
          yield { part, outcome: (await task()) === 'existing' ? 'existing' : 'imported' };
        } catch (error) {
          if (!(error instanceof KithError) || error.retryable) throw error;
          yield { part, outcome: 'failed', error: error.message };
        }
      }
  }

  #tasks(part: Part): Task[] {
    const { privacy, profile, photo, posts } = this.#contents;
    switch (part) {
      case 'privacy':
        return privacy.map((rule) => () => this.#command('Privacy.Set', rule));
      case 'profile':
        return profile && usersMay('change_profiles') ? [() => this.#importProfile(profile)] : [];
      case 'photo':
        return photo && usersMay('change_profiles') ? [() => this.#importPhoto(photo)] : [];
      case 'posts':
        return posts.map((post) => () => this.#importPost(post));
    }
  }

  /** importProfile omits the gender if the server does not accept one. */
  async #importProfile(profile: Request<'Profiles.Change'>) {
    await this.#command('Profiles.Change', profile).catch((e: KithError) => {
      if (e.reason !== 'field_invalid' || !profile.gender) throw e;
      return this.#command('Profiles.Change', { ...profile, gender: undefined });
    });
  }

  async #importPhoto(photo: string) {
    const avatar = this.#contents.archive.hasMedia(photo) ? await this.#upload(photo) : photo;
    await this.#command('Profiles.Change', { avatar });
  }

  async #importPost(exported: ExportedPost) {
    this.#unmatched ??= await this.#countPostsOnPage();
    const key = fingerprint(exported.post);
    const copies = this.#unmatched.get(key);
    if (copies) this.#unmatched.set(key, copies - 1);
    if (copies || (await this.#hasOriginal(exported))) return 'existing';

    this.#page ??= (await this.#command('Pages.Open', {})).conversation_id;
    const post = structuredClone(exported.post);
    for (const media of mediaOf(post)) media.ref = await this.#upload(media.ref!);
    return this.#command('Messages.Send', {
      conversation_id: this.#page!,
      content: { post },
      readers: { kind: 'ONLY_ME' },
    });
  }

  async #countPostsOnPage() {
    const counts = new Map<string, number>();
    let cursor: string | undefined;
    do {
      const page = await this.#retry(() => call('Posts.OfPerson', { user_id: me.value, cursor, limit: postsPerPage }));
      for (const key of (page.posts ?? []).flatMap((item) => toPost(item.content) ?? []).map(fingerprint))
        counts.set(key, (counts.get(key) ?? 0) + 1);
      cursor = page.cursor;
    } while (cursor);
    return counts;
  }

  /** hasOriginal reports whether the export is from this account and the post still exists. */
  async #hasOriginal({ conversation_id, seq, at }: ExportedPost) {
    if (this.#contents.archive.userId !== me.value) return false;
    try {
      const { post } = await this.#retry(() => call('Posts.Get', { conversation_id, seq }));
      return post?.at === at && !post.deleted;
    } catch (error) {
      if ((error as KithError).code === 'not_found') return false;
      throw error;
    }
  }

  /** upload uploads a file from the archive and returns its new ref. */
  async #upload(exportedRef: string) {
    const blob = await this.#contents.archive.readMedia(exportedRef);
    const { ref } = await this.#command('Files.Begin', { bytes: blob.size });
    await this.#retry(() => transfer(ref!, blob, this.#signal, () => {}));
    return ref!;
  }

  #command<M extends Method>(method: M, request: Request<M>) {
    const request_id = randomId();
    return this.#retry(() => call(method, { ...request, request_id }));
  }

  /** retry waits out rate limits and short outages. */
  async #retry<T>(attempt: () => Promise<T>): Promise<T> {
    for (let failures = 0; ; failures++) {
      this.#signal.throwIfAborted();
      try {
        return await attempt();
      } catch (error) {
        if (!(error as KithError).retryable || failures + 1 === maxAttempts) throw error;
        await new Promise((resolve) => setTimeout(resolve, retryDelay(failures)));
      }
    }
  }
}
