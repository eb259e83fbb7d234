// Which list the Chats tab shows. History entries store it, so that Back and a reload restore it. It is not in the
// URL, because it stays the same while the user opens chats.

import { signal } from '@preact/signals';

export type Place = 'chats' | 'archive' | 'requests';

export const currentPlace = signal<Place>(history.state?.place ?? 'chats');

const storePlace = (place = currentPlace.value) => history.replaceState({ ...history.state, place }, '');

/** openPlace shows a list. Back then leads to `from`. */
export function openPlace(place: Place, from = currentPlace.value): void {
  storePlace(from);
  history.pushState({ place, opensPlace: true }, '');
  currentPlace.value = place;
}

/** closePlace returns to the chats without adding a history entry. */
export function closePlace(): void {
  if (history.state?.opensPlace) {
    history.back();
    return;
  }
  currentPlace.value = 'chats';
  storePlace();
}

// This event also fires for a link, whose entry has no state yet.
addEventListener('popstate', () => {
  if (history.state?.place) currentPlace.value = history.state.place;
  else if (currentPlace.value === 'chats') return;
  else if (history.state || location.hash !== '#/') storePlace();
  else openPlace(currentPlace.value, 'chats'); // The user has left a chat for the list, and Back must not reopen it.
});
