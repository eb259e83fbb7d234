import { expect, test } from 'vitest';
import { extractText } from './extract-text.ts';

test('what a bubble hides of a link is spelled out', () => {
  expect(
    extractText({
      text: { text: 'click here', entities: [{ type: 'link', length: 5, value: 'https://evil.example/\u202egpj' }] },
    }),
  ).toEqual({ texts: ['click here'], addresses: ['https://evil.example/%E2%80%AEgpj'] });
  expect(extractText({ link: { url: 'https://evil.example', title: 'Nice kittens', description: 'Or not' } })).toEqual({
    texts: ['Nice kittens', 'Or not'],
    addresses: ['https://evil.example'],
  });
});
