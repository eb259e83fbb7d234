// The part of the audio player that is in the initial bundle. See messaging/files/player.ts.

import { signal } from '@preact/signals';

/** hasPlayed becomes true when the user first plays a voice message or an audio file. */
export const hasPlayed = signal(false);
