import { h } from 'preact';
import { openSheet } from '../../ui/sheet.tsx';
import type { Message } from '@kith/sdk/log';

export const forwardable = ({ body: { content } }: Message) =>
  !(content?.image?.once || content?.live || content?.invoice || content?.payment_receipt || content?.call);

/** openForward loads and opens the forwarding sheet. */
export async function openForward(conversation: number, seqs: number[]) {
  const { Forward } = await import('./forward-sheet.tsx');
  openSheet(() => h(Forward, { conversation, seqs }));
}
