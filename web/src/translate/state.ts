// Tracks which chats and messages to translate or transcribe. This is the only translation module in the
// initial bundle.

import { signal } from '@preact/signals';
import type { Dialog } from '../store/dialog.ts';
import { load } from '../store/persist.ts';
import type { Message } from '../store/log.ts';
import { userResource } from '../store/resource.ts';

/**
 * purposes lists the server's consent purposes. It includes "translation" and "transcription" only if
 * those features are available.
 */
export const purposes = userResource<readonly (string | undefined)[]>({
  key: 'purposes',
  first: [],
  events: [],
  after: (there) => there,
  ask: async (from) => (await from('Consents.List', {})).consents?.map((c) => c.purpose) ?? [],
});

/**
 * requested contains "<conversation>/<seq>" for single messages, and "<conversation>" for all incoming
 * messages in a chat. Only chat keys are persisted.
 */
export const requested = signal<readonly string[]>([]);
void load<string[]>('translated').then((kept) => {
  requested.value = [...requested.value, ...(kept.get('translated') ?? [])];
});

export const isRequested = (d: Dialog, seq?: number) =>
  !d.info?.protected && requested.value.includes(`${d.conversation_id}${seq ? `/${seq}` : ''}`);

/** isTranslatable reports whether the server allows translating or transcribing a chat or message. */
export const isTranslatable = (d: Dialog, body?: Message['body']) =>
  !d.info?.protected &&
  !body?.auto_delete_seconds &&
  !body?.forwarded?.ephemeral &&
  !body?.content?.image?.once &&
  purposes.value.includes(body?.content?.voice ? 'transcription' : 'translation');

export const loadTranslationView = () => import('./view.tsx');
