// Carries the text that the user is typing across a reload. WebKit drops IndexedDB writes that start while the page
// unloads, but sessionStorage is synchronous. It belongs to one tab, so no other tab gets an outdated draft.

import type { Draft } from '@kith/sdk/types';
import { beforeErase, storageKey } from './persist.ts';
import { withSessionStorage } from './session-storage.ts';

const key = 'kith-reloaded-drafts';

/** After this many ms, a draft has been saved in the usual way, and another device may have replaced it. */
const lifetime = 60_000;

interface HeldDraft {
  owner: string;
  conversation: number;
  draft: Draft;
  at: number;
}

const held = new Map<number, HeldDraft>();
let isErased = false;

/** holdDraft keeps a draft for the next page load in this tab. */
export function holdDraft(conversation: number, draft: Draft): void {
  if (isErased) return;
  held.set(conversation, { owner: storageKey(), conversation, draft, at: Date.now() });
  withSessionStorage((storage) => storage.setItem(key, JSON.stringify([...held.values()])));
}

export function releaseDrafts(): void {
  held.clear();
  withSessionStorage((storage) => storage.removeItem(key));
}

/** takeHeldDrafts returns the current user's drafts from just before this page load, and releases all. */
export function takeHeldDrafts(): HeldDraft[] {
  const stored = withSessionStorage((storage): HeldDraft[] => JSON.parse(storage.getItem(key) ?? '[]')) ?? [];
  releaseDrafts();
  return stored.filter(({ owner, at }) => owner === storageKey() && Date.now() - at < lifetime);
}

beforeErase.add(async () => {
  isErased = true;
  releaseDrafts();
});
