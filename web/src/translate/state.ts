// What the person has asked to have translated or written down. Only this file of the folder is in the first load.

import { signal } from '@preact/signals';
import type { Dialog } from '../store/dialog.ts';
import { load } from '../store/persist.ts';
import type { Message } from '../store/log.ts';
import { userResource } from '../store/resource.ts';

/** purposes are those for which this server asks. "translation" and "transcription" are among them if it can do that. */
export const purposes = userResource<readonly (string | undefined)[]>({
  key: 'purposes',
  first: [],
  events: [],
  after: (there) => there,
  ask: async (from) => (await from('Consents.List', {})).consents?.map((c) => c.purpose) ?? [],
});

/** requested has "chat/seq" for a message, and "chat" for all that others write there. The device keeps only the chats. */
export const requested = signal<readonly string[]>([]);
void load<string[]>('translated').then((kept) => {
  requested.value = [...requested.value, ...(kept.get('translated') ?? [])];
});

export const isRequested = (d: Dialog, seq?: number) =>
  !d.info?.protected && requested.value.includes(`${d.conversation_id}${seq ? `/${seq}` : ''}`);

/** isTranslatable says whether the server would pass on a chat, or one of its messages. */
export const isTranslatable = (d: Dialog, body?: Message['body']) =>
  !d.info?.protected &&
  !body?.auto_delete_seconds &&
  !body?.forwarded?.ephemeral &&
  !body?.content?.image?.once &&
  purposes.value.includes(body?.content?.voice ? 'transcription' : 'translation');

export const loadTranslationView = () => import('./view.tsx');
