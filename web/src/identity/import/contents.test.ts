import { BlobWriter, TextReader, ZipWriter } from '@zip.js/zip.js/lib/zip-core-custom.js';
import { expect, test } from 'vitest';
import { readContents, toPost } from './contents.ts';

type Files = Record<string, string>;

async function zip(files: Files) {
  const writer = new ZipWriter(new BlobWriter(), { useWebWorkers: false });
  for (const [path, text] of Object.entries(files)) await writer.add(path, new TextReader(text));
  return writer.close();
}

async function withManifest(files: Files, format = 1): Promise<Files> {
  const listed = [];
  for (const [path, text] of Object.entries(files)) {
    const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(text)));
    const sha256 = Array.from(digest, (byte) => byte.toString(16).padStart(2, '0')).join('');
    listed.push({ path, bytes: text.length, sha256, ref: path === 'photo' ? 'kith-1' : undefined });
  }
  const manifest = { format, made_at: '2026-01-01T00:00:00Z', user_id: 'ann', files: listed };
  return { ...files, 'manifest.json': JSON.stringify(manifest) };
}

const message = (content: object, by = 'ann') => ({ seq: 1, at: 1, by, body: { content } });
const page = (events: object[]) => JSON.stringify({ events });
const image = (ref: string) => ({ image: { media: { ref }, caption: 'Bay' } });
const files = {
  'index.json': '{"chats":[{"conversation_id":7,"own_posts":3}]}',
  'you/1.json':
    '{"rows":[{"table":"Profile","row":{"first_name":"Ann","phone_number":"1","avatar":"https://x.test"}}]}',
  'chats/7/1.json': page([message(image('kith-1')), message(image('kith-1'), 'bob')]),
  'chats/7/2.json': page([message(image('kith-missing')), message({ sticker: {} })]),
  photo: 'pixels',
};
const valid = await withManifest(files);
const forge = async (changes: Files) => zip(await withManifest({ ...files, ...changes }));

test('only known fields and the user’s own complete posts are read', async () => {
  const { profile, photo, posts, unsupportedPosts } = await readContents(await zip(valid));
  expect([profile, photo, unsupportedPosts]).toEqual([{ first_name: 'Ann' }, undefined, 2]);
  expect(posts.map((p) => p.post)).toEqual([
    { text: { text: 'Bay' }, items: [{ image: { media: { ref: 'kith-1' } } }] },
  ]);
});

test('mentions become plain text', () => {
  const entities = [{ type: 'bold' }, { type: 'mention', value: 'bob' }];
  expect(toPost({ text: { text: 'Bob', entities } })?.text?.entities).toEqual([{ type: 'bold' }]);
});

test.each<[string, string, () => Promise<Blob>]>([
  ['an empty file', 'notAnExport', async () => new Blob()],
  ['another ZIP file', 'notAnExport', () => zip({ 'notes.txt': 'hello' })],
  ['another manifest', 'notAnExport', () => zip({ 'manifest.json': '{"name":"app"}' })],
  ['a truncated export', 'incomplete', async () => (await zip(valid)).slice(0, -100)],
  ['an edited page', 'altered', () => zip({ ...valid, 'you/1.json': files['you/1.json'].replace('Ann', 'Eve') })],
  ['an edited photo', 'altered', () => zip({ ...valid, photo: 'PIXELS' })],
  ['missing files', 'altered', () => zip({ 'manifest.json': valid['manifest.json']! })],
  ['a forged page with wrong types', 'altered', () => forge({ 'you/1.json': '{"rows":7}' })],
  ['a later format', 'newerFormat', async () => zip(await withManifest(files, 2))],
  ['a ZIP bomb', 'tooLarge', () => zip({ 'manifest.json': ' '.repeat(33 << 20) })],
  ['too many posts', 'tooLarge', () => forge({ 'chats/7/2.json': page(Array(10_000).fill(message(image('kith-1')))) })],
])('%s is rejected as %s', async (_, problem, make) => {
  await expect(readContents(await make())).rejects.toMatchObject({ problem });
});
