// Decides which messages can be forwarded. The server forwards between unencrypted chats; otherwise the client
// sends a copy.

import { h } from 'preact';
import type { Message } from '@kith/sdk/log';
import type { Dialog } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { isSecret } from '../../store/encryption.ts';
import { openSheet } from '../../ui/sheet.tsx';

/** forwardable reports whether a message of a chat can be forwarded to at least some chats. */
export function forwardable(d: Dialog, message: Message): boolean {
  if (d.info?.protected || isSecret(d.conversation_id)) return false;
  if (isEncrypted(d.conversation_id)) return copyable(message);
  const { image, live, invoice, payment_receipt, call } = message.body.content ?? {};
  return !(image?.once || live || invoice || payment_receipt || call);
}

/**
 * copyable reports whether the client can send a copy of a message. A copy would outlive a disappearing message, and
 * would lose the label of AI-generated content.
 */
export function copyable({ body }: Message): boolean {
  if (body.auto_delete_seconds || body.forwarded?.ephemeral || body.generated) return false;
  const c = body.content ?? {};
  if (c.image) return !c.image.once;
  if (c.sticker) return c.sticker.pack === 'builtin';
  return Boolean(c.text || c.video || c.voice || c.file || c.album || c.link || c.location || c.contact);
}

/** openForward loads and opens the forwarding sheet. */
export async function openForward(conversation: number, messages: readonly Message[]) {
  const { Forward } = await import('./forward-sheet.tsx');
  openSheet(() => h(Forward, { conversation, messages }));
}
