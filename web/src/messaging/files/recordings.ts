// The unsent voice recording of each chat. Only this file is in the initial bundle.

import { signal, type Signal } from '@preact/signals';
import { perConversation } from '../../store/per-conversation.ts';
import { load, save } from '../../store/persist.ts';

/** Audio is what has been recorded so far. */
export interface Audio {
  sound: Blob;
  duration: number; // In ms.
  levels: number[];
}

export interface UnsentRecording {
  readonly paused: Signal<boolean>;
  readonly duration: Signal<number>;
  readonly preview: Signal<Blob | undefined>;
  readonly levels: number[];
  /** A recording from before a reload cannot continue. */
  resume?(): Promise<void>;
  pause(): void;
  finish(): Promise<Blob>;
}

export const recordingIn = perConversation<UnsentRecording | undefined>(undefined);

const prefix = 'recording:';

/** storeRecording keeps a chat's audio on this device, or deletes it. */
export const storeRecording = (conversation: number, audio?: Audio) => void save(prefix + conversation, audio);

/** restoreRecording offers finished audio in a chat, unless that chat has a recording. */
export function restoreRecording(conversation: number, { sound, duration, levels }: Audio) {
  recordingIn(conversation).value ??= {
    paused: signal(true),
    duration: signal(duration),
    preview: signal(sound),
    levels,
    pause() {},
    finish: async () => sound,
  };
}

void load<Audio>(prefix).then((stored) => {
  for (const [key, audio] of stored) restoreRecording(Number(key.slice(prefix.length)), audio);
});
