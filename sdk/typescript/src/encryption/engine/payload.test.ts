import { expect, test } from 'vitest';
import { encodePayload, parsePayload } from './payload.ts';

const ref = `kith-encrypted-${'0a'.repeat(16)}`;
const files = { [ref]: { key: `AGE-SECRET-KEY-1${'Q'.repeat(58)}`, sha256: `${'A'.repeat(43)}=`, bytes: 5 } };

const parsed = (content: unknown, more?: object) => {
  const payload = parsePayload(JSON.stringify({ type: 'message', id: 'a', content, files, ...more }));
  return payload?.type === 'message' ? payload.content : undefined;
};
const marked = (...entities: object[]) => ({ text: { text: 'hello world', entities } });
const linked = (value: string) => marked({ type: 'link', length: 5, value });

test.each([
  marked({ type: 'bold', length: 11 }, { type: 'italic', offset: 6, length: 5 }),
  linked('https://example.com/a?b'),
  linked('mailto:ann@example.com'),
  { image: { media: { ref, mime: 'image/jpeg' }, width: 4, height: 3, caption: 'sea' } },
  { file: { media: { ref, mime: 'text/html' }, name: 'a.html' } },
  { file: { media: { ref }, caption: 'sea', caption_entities: [{ type: 'spoiler', length: 3 }] } },
  { sticker: { media: { ref: 'kith_sticker_wave' }, pack: 'builtin' } },
  { location: { latitude: -90, longitude: 180 } },
])('accepts %j', (content) => expect(parsed(content)).toEqual(content));

test.each([
  null,
  { text: { text: '' } },
  { file: { media: { ref }, caption: 'sea', caption_entities: [{ type: 'bold', length: 4 }] } },
  { text: { text: { toString: 1 } } },
  { text: { text: 'x'.repeat(4097) } },
  { text: { text: 'a' }, location: {} },
  marked({ type: 'bold', offset: 7, length: 5 }),
  marked({ type: 'bold', offset: -1, length: 5 }),
  marked({ type: 'bold', length: 0 }),
  marked({ type: 'bold', length: 5 }, { type: 'italic', offset: 3, length: 5 }),
  marked(...Array(101).fill({ type: 'bold', length: 1 })),
  ...['javascript:alert(1)', 'data:text/html,a', 'https:///a', 'https://a\n.b', ' https://a.b', ''].map(linked),
  { link: { url: 'mailto:ann@example.com' } },
  { image: { media: { ref: 'kith-0123' } } },
  { image: { media: { ref: `kith-encrypted-${'1'.repeat(32)}` } } },
  { image: { media: { ref, mime: 'image/svg+xml' } } },
  { image: { media: { ref }, once: true } },
  { image: { media: { ref }, blur: '!' } },
  { album: { items: [{ image: { media: { ref } } }] } },
  { sticker: { media: { ref: 'kith-0123' } } },
  { location: { latitude: 91 } },
])('rejects bad content %#', (content) => expect(parsed(content)).toBeUndefined());

test('removes what refers to the server, and keeps unknown content as unsupported', () => {
  expect(parsed(marked({ type: 'poll', length: 5 }))).toEqual(marked());
  expect(parsed({ shared_post: { conversation_id: 1, seq: 1 } })).toEqual({});
  expect(parsed({ text: { text: 'a', future: 1 } })).toEqual({ text: { text: 'a' } });
});

test('rejects oversized payloads, unknown types and reactions that are not emoji', () => {
  const reaction = (emoji: string) =>
    parsePayload(JSON.stringify({ type: 'reaction', id: 'a', target: 'b', emojis: [emoji] }));
  expect(parsed({ text: { text: 'a' } }, { padding: 'x'.repeat(20 * 1024) })).toBeUndefined();
  expect(['{', '[]', '{"type":"future","id":"a"}'].map(parsePayload)).toEqual([undefined, undefined, undefined]);
  expect(['👍🏽', '❤️', '👩‍🚀', '🇸🇪', '1️⃣'].filter((emoji) => !reaction(emoji))).toEqual([]);
  expect(['', 'pay me', '100'].filter(reaction)).toEqual([]);
});

test('does not send what recipients could not show', () => {
  for (const content of [{ live: { seconds: 60 } }, { image: { media: { ref } } }])
    expect(() => encodePayload({ type: 'message', id: 'a', content })).toThrow();
});
