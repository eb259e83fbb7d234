// Sends the messages that commands and reply keyboards produce.

import type { Content } from '@kith/sdk/types';
import { botUsername, isBot, type Dialog } from '../../store/dialog.ts';
import { lastSeq } from '@kith/sdk/log';
import { enqueue } from '../../store/outbox.ts';
import { log } from '../../store/state.ts';

/** sendMessage queues a message, optionally as a reply. It leaves the draft unchanged. */
export function sendMessage(conversation_id: number, content: Content, replyTo?: number) {
  void enqueue(
    'Messages.Send',
    { conversation_id, content, reply: replyTo ? { seq: replyTo } : undefined },
    { afterSeq: lastSeq(log(conversation_id).value) ?? 0 },
  );
}

/** addressCommand appends a bot's username to a command in a group, so that other bots ignore it. */
export const addressCommand = (d: Dialog, command: string, bot = '') =>
  d.peer || !isBot(bot) || command.includes('@') ? command : `${command}@${botUsername(bot)}`;

/** sendCommand sends a command such as "/help". `author` wrote the message that contained it, if any. */
export const sendCommand = (d: Dialog, command: string, author?: string) =>
  sendMessage(d.conversation_id!, { text: { text: addressCommand(d, command, author) } });
