// The optional features that the tenant offers. A feature that is off has no tab, button or setting, except to
// manage what the user already has, such as a tribe that they joined earlier.

import { computed, signal } from '@preact/signals';
import { sharedStorage } from '../api/http.ts';
import { session } from '../api/session.ts';
import { assistants } from './assistants.ts';
import { nearbyEnabled } from './nearby.ts';
import { tribes } from './state.ts';
import { onEvent } from './sync.ts';
import { serverUrl } from '../api/platform.ts';
import { purposes } from './consents.ts';

/** A UserPermission is one that a policy key, such as `users_create_chats`, can leave to the app's backend. */
export type UserPermission = 'create_chats' | 'change_members' | 'change_profiles';

export type Feature =
  | 'friends'
  | 'followers'
  | 'tribes'
  | 'rooms'
  | 'public_chats'
  | 'public_pages'
  | 'phone_numbers'
  | 'user_imports'
  | 'restricted_sign_up'
  | `users_${UserPermission}`;

const storageKey = 'kith-features';

/** A first visit waits this long for the features, in ms, so that tabs do not move after they appear. */
const fetchTimeout = 3000;

const features = signal<Partial<Record<Feature, boolean>>>({});

/** loadFeatures resolves at once if an earlier visit saved the features. Each new connection refreshes them. */
export async function loadFeatures() {
  try {
    features.value = JSON.parse(sharedStorage[storageKey] ?? '');
  } catch {
    await fetchFeatures(AbortSignal.timeout(fetchTimeout));
  }
}

async function fetchFeatures(abort?: AbortSignal) {
  const url = `/features.json?tenant=${encodeURIComponent(session()?.tenant ?? '')}`;
  try {
    const response = await fetch(serverUrl(url), { signal: abort });
    if (!response.ok) return;
    features.value = await response.json();
    sharedStorage[storageKey] = JSON.stringify(features.value);
  } catch {
    /* The next connection retries. */
  }
}

onEvent((event) => {
  if (event.type === 'Connected') void fetchFeatures();
});

/** offers reports whether the tenant has a feature. It returns false until the list has loaded. */
export const offers = (feature: Feature) => Boolean(features.value[feature]);

export const hasTribesTab = computed(() => offers('tribes') || tribes.value.length > 0);

/**
 * hasAskTab is true if there is an assistant, and the other tabs leave room within the limit of five. Otherwise a
 * button above the chat list opens the section.
 */
export const hasAskTab = computed(() => assistants().length > 0 && !(hasTribesTab.value && nearbyEnabled.value));

/** The server lists the `listed_page` consent purpose only if discovery is enabled. */
export const discoveryEnabled = computed(() => !purposes.value.length || purposes.value.includes('listed_page'));
