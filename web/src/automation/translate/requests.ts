// Fetches translations and transcripts. Results are never persisted on the device.

import { signal } from '@preact/signals';
import { httpCall } from '../../api/http.ts';
import type { KithError } from '../../api/socket.ts';
import type { TranslateResponse, TranslationCapabilitiesResponse } from '@kith/sdk/types';
import { save } from '../../store/persist.ts';
import { onEvent } from '../../store/sync.ts';
import { language } from '../../i18n/index.ts';
import { requested, targetLanguage } from './state.ts';

export function chooseLanguage(code: string) {
  targetLanguage.value = code;
  void save('into', code);
}

export const offer = signal<TranslationCapabilitiesResponse | undefined>(undefined);
export const fetchOffer = async () =>
  (offer.value = await httpCall('Translations.Capabilities', { language: language.value }));

export function setRequested(now: readonly string[]) {
  requested.value = now;
  void save(
    'translated',
    now.filter((one) => !one.includes('/')),
  );
}

/** results caches translations by content object, so editing or deleting a message invalidates its entry. */
export let results = new WeakMap<object, TranslateResponse & { into: string }>();

onEvent((event) => {
  if (event.type !== 'ConsentWithdrawn') return;
  const { purpose } = event.body;
  if (purpose !== 'translation' && purpose !== 'transcription') return;
  results = new WeakMap();
  setRequested(purpose === 'translation' ? [] : requested.value.filter((one) => !one.includes('/')));
});

/**
 * Available request slots. The server allows 3 concurrent requests per user; one is left for other
 * devices.
 */
let free = 2;
const waiting: (() => void)[] = [];

/** The numbers of requests that have taken a slot, and that have freed it. */
export const startedCount = signal(0);
export const endedCount = signal(0);

/** requestTimeout (ms) exceeds the server's limits: 10 minutes for the model and 2 for moderation. */
const requestTimeout = 13 * 60_000;
/** The number of retries after a rate limit error, and the delay between them in ms. */
const [pauses, pause] = [5, 1500];

/**
 * fetchResult translates a message, or transcribes it if `to` is empty. Queued requests run newest first,
 * because the newest are most likely on screen. Aborting frees the request's slot.
 */
export async function fetchResult(
  place: { conversation_id: number; seq: number },
  to: string,
  automatic: boolean,
  wanted: () => boolean,
  abort: AbortSignal,
): Promise<TranslateResponse | undefined> {
  if (free > 0) free--;
  else
    await new Promise<void>((resolve) => {
      waiting.push(resolve);
    });
  startedCount.value++;
  try {
    for (let n = 0; wanted(); n++) {
      try {
        return await (to
          ? httpCall('Translations.Translate', { ...place, language: to, automatic }, requestTimeout, abort)
          : httpCall('Translations.Transcribe', place, requestTimeout, abort));
      } catch (error) {
        if ((error as KithError).code !== 'exhausted' || n === pauses) throw error;
        await new Promise((resolve) => {
          setTimeout(resolve, pause);
        });
      }
    }
    return undefined;
  } finally {
    endedCount.value++;
    const next = waiting.pop();
    if (next) next();
    else free++;
  }
}
