// What the person has asked to have translated or written down. Only this file of the folder is in the first load.

import { signal } from '@preact/signals';
import type { Dialog } from '../store/dialog.ts';
import { load } from '../store/persist.ts';
import type { Message } from '../store/log.ts';
import { mine } from '../store/resource.ts';

/** purposes are those for which this server asks. "translation" and "transcription" are among them if it can do that. */
export const purposes = mine<readonly (string | undefined)[]>({
  key: 'purposes',
  first: [],
  events: [],
  after: (there) => there,
  ask: async (from) => (await from('Consents.List', {})).consents?.map((c) => c.purpose) ?? [],
});

/** asked has "chat/seq" for a message, and "chat" for all that others write there. The device keeps only the chats. */
export const asked = signal<readonly string[]>([]);
void load<string[]>('translated').then((kept) => {
  asked.value = [...asked.value, ...(kept.get('translated') ?? [])];
});

export const isAsked = (d: Dialog, seq?: number) =>
  !d.info?.protected && asked.value.includes(`${d.conversation_id}${seq ? `/${seq}` : ''}`);

/** mayLeave says whether the server would pass on a chat, or one of its messages. */
export const mayLeave = (d: Dialog, body?: Message['body']) =>
  !d.info?.protected &&
  !body?.auto_delete_seconds &&
  !body?.forwarded?.ephemeral &&
  !body?.content?.image?.once &&
  purposes.value.includes(body?.content?.voice ? 'transcription' : 'translation');

export const translating = () => import('./view.tsx');
