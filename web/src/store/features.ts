// The optional features that the tenant offers. A feature that is off has no tab, button or setting, except to
// manage what the user already has, such as a tribe that they joined earlier.

import { computed } from '@preact/signals';
import { session } from '../api/session.ts';
import { assistants } from './assistants.ts';
import { nearbyEnabled } from './nearby.ts';
import { userResource } from './resource.ts';
import { tribes } from './state.ts';

export type Feature = 'friends' | 'followers' | 'tribes' | 'rooms' | 'public_chats' | 'phone_numbers';

const features = userResource<Partial<Record<Feature, boolean>>>({
  key: 'features',
  initial: {},
  events: [],
  apply: (existing) => existing,
  async fetcher() {
    const response = await fetch(`/features.json?tenant=${encodeURIComponent(session()?.tenant ?? '')}`);
    if (!response.ok) throw new Error(`features.json: status ${response.status}`);
    return response.json();
  },
});

/** offers reports whether the tenant has a feature. It returns false until the list has loaded. */
export const offers = (feature: Feature) => Boolean(features.value[feature]);

export const hasTribesTab = computed(() => offers('tribes') || tribes.value.length > 0);

/**
 * hasAskTab is true if there is an assistant, and the other tabs leave room within the limit of five. Otherwise a
 * button above the chat list opens the section.
 */
export const hasAskTab = computed(() => assistants().length > 0 && !(hasTribesTab.value && nearbyEnabled.value));
