import { expect, test, vi } from 'vitest';

vi.stubGlobal('location', { hash: '' });
vi.stubGlobal('addEventListener', () => {});
const { parseGroupLink } = await import('./join-link.tsx');

test('a link leads to its chat, and so does the number alone', () => {
  expect(parseGroupLink('https://chat.example/#/c/1234567890123')).toBe('#/c/1234567890123');
  expect(parseGroupLink('  #/c/1234567890123/57 ')).toBe('#/c/1234567890123');
  expect(parseGroupLink('1234567890123')).toBe('#/c/1234567890123');
  expect(parseGroupLink('https://chat.example/#/c/1234567890123/join/1-a_B-c')).toBe('#/c/1234567890123/join/1-a_B-c');
});

test('a name is no link', () => {
  for (const text of ['', 'ann', 'ann 1234567', '12', '99999999999999999', 'https://chat.example/#/settings'])
    expect(parseGroupLink(text)).toBe(undefined);
});
