// The only bot code in the initial bundle.

import type { Dialog } from '../../store/dialog.ts';

export const loadBotStart = () => import('./start.tsx');

/** commandSender returns the click handler for the /commands in a message by `author`, if the chat has bots. */
export const commandSender = (d: Dialog | undefined, author?: string) =>
  d?.info?.bots
    ? async (command: string) => (await import('./send.ts')).sendCommand(d, command, author)
    : undefined;
