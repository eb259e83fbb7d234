// Finds the importable data in an export. The schemas list the only fields that are passed on to the server.

import * as v from 'valibot';
import type { Audience, Post, PrivacyAction } from '@kith/sdk/types';
import { ArchiveError, openArchive, parse, type Archive } from './archive.ts';

/** All posts stay in memory during an import. */
const maxPosts = 10_000;

/** An export identifies a privacy action by its enum number. */
const actionNumbers = {
  SEE_PROFILE: 1,
  SEE_PRESENCE: 2,
  SEND_MESSAGE: 3,
  INVITE: 4,
  CREDIT: 5,
  FIND_BY_NUMBER: 6,
  SEE_GENDER: 7,
  FOLLOW: 8,
  SEE_FOLLOWS: 9,
  SEE_BIO: 10,
  SEE_NUMBER: 11,
  SEE_NEARBY: 12,
  SEE_LIVE: 13,
  SHOW_TO_ASSISTANT: 14,
  CALL: 15,
  CALL_DIRECTLY: 16,
  FIND_BY_NAME: 17,
} satisfies Record<Action, number>;
type Action = Exclude<PrivacyAction, 'PRIVACY_ACTION_UNSPECIFIED'>;

const text = v.optional(v.string());
const number = v.optional(v.number());
const list = <S extends v.GenericSchema>(item: S) => v.optional(v.array(item), []);

const Profile = v.object({ first_name: text, last_name: text, bio: text, gender: text, avatar: text });
const Rule = v.object({
  audience: v.optional(v.picklist(['EVERYBODY', 'ACQUAINTED', 'CONTACTS', 'FRIENDS', 'NOBODY'])),
});
const RowPage = v.object({
  rows: list(v.object({ table: v.string(), key: v.optional(v.object({ act: text })), row: v.unknown() })),
});
const Index = v.object({ chats: v.nullish(v.array(v.object({ conversation_id: v.number(), own_posts: number })), []) });

const Text = v.object({ text, entities: list(v.object({ type: text, offset: number, length: number, value: text })) });
const Link = v.object({ url: text, title: text, description: text });
const Image = v.object({ media: v.object({ ref: v.string(), bytes: number }), width: number, height: number });
const Video = v.object({ ...Image.entries, duration_ms: number, poster: v.optional(Image) });
const Item = v.object({ image: v.optional(Image), video: v.optional(Video) });
const Content = v.object({
  post: v.optional(v.object({ text: v.optional(Text), items: list(Item), link: v.optional(Link) })),
  text: v.optional(Text),
  link: v.optional(Link),
  image: v.optional(v.object({ ...Image.entries, caption: text })),
  video: v.optional(v.object({ ...Video.entries, caption: text })),
  album: v.optional(v.object({ items: list(Item), caption: text })),
});
const MessagePage = v.object({
  events: list(
    v.object({
      seq: v.number(),
      at: v.number(),
      by: text,
      body: v.object({ content: v.optional(v.unknown()), forwarded: v.optional(v.unknown()) }),
    }),
  ),
});

export interface ExportedPost {
  conversation_id: number;
  seq: number;
  at: number;
  post: Post;
}

export interface Contents {
  archive: Archive;
  profile?: Omit<v.InferOutput<typeof Profile>, 'avatar'>;
  /** The ref of a file in the archive, or the path of a built-in illustration. */
  photo?: string;
  privacy: { act: Action; audience: Exclude<Audience, 'AUDIENCE_UNSPECIFIED'> }[];
  /** Oldest first. */
  posts: ExportedPost[];
  /** The number of posts with an unsupported type or an unusable file. */
  unsupportedPosts: number;
}

/** readContents verifies and returns everything that can be imported. It throws ArchiveError. */
export async function readContents(file: Blob): Promise<Contents> {
  const archive = await openArchive(file);
  const contents = { archive, ...(await readAccount(archive)), ...(await readPosts(archive)) };
  const refs = contents.posts.flatMap(({ post }) => mediaOf(post).map((media) => media.ref));
  // Verify the files now, so that an altered archive is rejected before the account changes.
  for (const ref of new Set([contents.photo, ...refs])) if (ref && archive.hasMedia(ref)) await archive.readMedia(ref);
  return contents;
}

async function readAccount(archive: Archive): Promise<Pick<Contents, 'profile' | 'photo' | 'privacy'>> {
  let stored: unknown = {};
  const rules = new Map<number, unknown>();
  for await (const { rows } of archive.readPages('you', RowPage))
    for (const { table, key, row } of rows) {
      if (table === 'Profile') stored = row;
      if (table === 'PrivacyRule') rules.set(Number(key?.act), row);
    }
  const { avatar = '', ...profile } = parse(Profile, stored);
  return {
    profile: profile.first_name ? profile : undefined,
    photo: archive.hasMedia(avatar) || /^\/art\/\w+\.svg$/.test(avatar) ? avatar : undefined,
    privacy: Object.entries(actionNumbers).flatMap(([act, n]) => {
      const { audience } = parse(Rule, rules.get(n) ?? {});
      return audience ? [{ act: act as Action, audience }] : [];
    }),
  };
}

async function readPosts(archive: Archive) {
  const posts: ExportedPost[] = [];
  let unsupportedPosts = 0;
  const { chats } = await archive.readJson('index.json', Index);
  for (const conversation_id of new Set(chats.filter((c) => c.own_posts).map((c) => c.conversation_id)))
    for await (const { events } of archive.readPages(`chats/${conversation_id}`, MessagePage))
      for (const { seq, at, by, body } of events) {
        if (by !== archive.userId || !body.content || body.forwarded) continue;
        const post = toPost(body.content);
        if (!post || !mediaOf(post).every((media) => archive.hasMedia(media.ref!))) unsupportedPosts++;
        else if (posts.push({ conversation_id, seq, at, post }) > maxPosts) throw new ArchiveError('tooLarge');
      }
  return { posts: posts.sort((a, b) => a.at - b.at), unsupportedPosts };
}

/** toPost converts a message's content to a post, or returns undefined if a post cannot hold it. */
export function toPost(content: unknown): Post | undefined {
  const parsed = v.safeParse(Content, content);
  if (!parsed.success) return undefined;
  const { post, image, video, album, link = post?.link, text = post?.text } = parsed.output;
  const items = (post ?? album)?.items ?? (image || video ? [v.parse(Item, { image, video })] : []);
  const words = text?.text ?? (image ?? video ?? album)?.caption;
  // A mention's user ID can belong to a different person on this server.
  const entities = text?.entities.filter((entity) => !entity.type?.startsWith('mention'));
  if (!words && !items.length && !link) return undefined;
  return { text: words ? { text: words, entities } : undefined, items, link };
}

/** mediaOf returns the files that a post refers to. */
export const mediaOf = ({ items = [] }: Post) =>
  items.flatMap(({ image, video }) => [image, video, video?.poster].flatMap((part) => part?.media ?? []));

/** fingerprint identifies a post by content. It ignores file refs, because they change with each upload. */
export const fingerprint = (post: Post) =>
  JSON.stringify([post.text?.text, post.link?.url, mediaOf(post).map((media) => media.bytes)]);
