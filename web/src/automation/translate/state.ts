// Tracks which chats and messages to translate or transcribe. This module is in the initial bundle.

import { signal } from '@preact/signals';
import type { Dialog } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { load } from '../../store/persist.ts';
import type { Message } from '@kith/sdk/log';
import { purposes } from '../../store/consents.ts';
import { withStrings } from '../../i18n/strings.ts';

/**
 * requested contains "<conversation>/<seq>" for single messages, "<conversation>/<seq>/audio" for
 * transcripts, and "<conversation>" for all incoming messages in a chat. Only chat keys are persisted.
 */
export const requested = signal<readonly string[]>([]);

/** targetLanguage is the code of the chosen translation language, or empty if none is chosen. */
export const targetLanguage = signal('');

void Promise.all([load<string>('into'), load<string[]>('translated')]).then(([into, kept]) => {
  targetLanguage.value ||= into.get('into') ?? '';
  requested.value = [...requested.value, ...(kept.get('translated') ?? [])];
});

/** requestKey returns a key for `requested`. */
export const requestKey = (d: Dialog, seq?: number, audio?: boolean) =>
  [d.conversation_id, seq, audio && 'audio'].filter(Boolean).join('/');

export const isRequested = (d: Dialog, seq?: number, audio?: boolean) =>
  !d.info?.protected && requested.value.includes(requestKey(d, seq, audio));

const mayLeaveServer = (d: Dialog, body?: Message['body']) =>
  !d.info?.protected &&
  !isEncrypted(d.conversation_id) &&
  !body?.auto_delete_seconds &&
  !body?.forwarded?.ephemeral &&
  !body?.content?.image?.once;

/** isTranslatable reports whether the server allows translating a chat or message. */
export const isTranslatable = (d: Dialog, body?: Message['body']) =>
  mayLeaveServer(d, body) && purposes.value.includes('translation');

/** isTranscribable reports whether a message is a voice message or video that the server can transcribe. */
export const isTranscribable = (d: Dialog, body: Message['body']) =>
  Boolean(body.content?.voice ?? body.content?.video) &&
  mayLeaveServer(d, body) &&
  purposes.value.includes('transcription');

export const loadTranslationView = () => withStrings(import('./view.tsx'));
