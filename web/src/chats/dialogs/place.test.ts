import { expect, test, vi } from 'vitest';

// A minimal session history. As in a browser, following a link fires popstate.
const entries: { hash: string; state: unknown }[] = [{ hash: '#/', state: null }];
let index = 0;
let onPopState: () => void;
const push = (state: unknown, hash = entries[index]!.hash) => entries.splice(++index, Infinity, { hash, state });
vi.stubGlobal('addEventListener', (_: string, listener: () => void) => (onPopState = listener));
vi.stubGlobal('location', {
  get hash() {
    return entries[index]!.hash;
  },
  set hash(to) {
    push(null, to);
    onPopState();
  },
});
vi.stubGlobal('history', {
  get state() {
    return entries[index]!.state;
  },
  pushState: (state: unknown) => push(state),
  replaceState: (state: unknown) => (entries[index]!.state = state),
  back() {
    index--;
    onPopState();
  },
});
const { closePlace, currentPlace, openPlace } = await import('./place.ts');

test.each([
  ["the browser's Back", () => history.back()],
  ["the header's Back", closePlace],
])('after a visit to an archived chat, %s leads from the Archive to the chat list', (_, back) => {
  openPlace('archive');
  location.hash = '#/c/7';
  location.hash = '#/';
  expect(currentPlace.value).toBe('archive');
  back();
  expect([currentPlace.value, location.hash]).toEqual(['chats', '#/']);
});
