import { expect, test } from 'vitest';
import { spelled } from './extract-text.ts';

test('what a bubble hides of a link is spelled out', () => {
  expect(
    spelled({
      text: { text: 'click here', entities: [{ type: 'link', length: 5, value: 'https://evil.example/\u202egpj' }] },
    }),
  ).toEqual({ texts: ['click here'], addresses: ['https://evil.example/%E2%80%AEgpj'] });
  expect(spelled({ link: { url: 'https://evil.example', title: 'Nice kittens', description: 'Or not' } })).toEqual({
    texts: ['Nice kittens', 'Or not'],
    addresses: ['https://evil.example'],
  });
});
