// What the person is looking for. It outlasts the list of chats, so that Back returns to the results, and is never stored.

import { batch, computed, signal } from '@preact/signals';
import type { SearchFilterKind } from '../api/types.gen.ts';
import { navigate } from '../route.ts';

/** Filters say which messages are wanted, beside the words. */
export interface Filters {
  kind?: SearchFilterKind;
  from?: string; // User id.
  within?: number; // A conversation.
  when?: string; // See periods.ts.
}

/** searching lasts from when the field gets the focus until the person ends it. It does not end with the focus: the list would move under their finger. */
export const searching = signal(false);
export const searchText = signal('');
export const filters = signal<Filters>({});

/** filtered says that only messages are wanted, and no names. */
export const filtered = computed(() => Object.values(filters.value).some(Boolean));
/** showsResults says that results stand in place of the chats. */
export const showsResults = computed(() => Boolean(searchText.value.trim()) || filtered.value);

export const endSearch = () =>
  batch(() => {
    searching.value = false;
    searchText.value = '';
    filters.value = {};
  });

/** focusSearch leads to the field, and to the list first if that is not on the screen. */
export function focusSearch() {
  const field = () => document.getElementById('search');
  searching.value = true;
  if (field()?.checkVisibility()) return field()!.focus();
  addEventListener('hashchange', () => requestAnimationFrame(() => field()?.focus()), { once: true });
  navigate('#/');
}

export function searchIn(within: number) {
  searchText.value = '';
  filters.value = { within };
  focusSearch();
}
