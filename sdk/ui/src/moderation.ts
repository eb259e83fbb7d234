// The menus for reporting and blocking, which app stores require, and for leaving a group.

import type { KithClient } from '@kith/sdk';
import type { CaseReason, SendReportRequest } from '@kith/sdk/types';
import type { Menu, MenuAction } from './controls.js';
import type { Strings } from './strings.js';

/** Run queues a command, and shows the error if that fails. */
export type Run = (command: Promise<unknown>) => void;

interface Dependencies {
  client: KithClient;
  strings: Strings;
  run: Run;
}

/** reportAction reports an item, or what a function returns. `note` precedes the question. */
export function reportAction(
  { client, strings, run }: Dependencies,
  item: SendReportRequest | (() => Promise<SendReportRequest>),
  note = '',
): MenuAction {
  const send = async (reason: CaseReason) =>
    client.outbox.enqueue('Reports.Send', { ...(typeof item === 'function' ? await item() : item), reason });
  const reasons = Object.entries(strings.reportReasons).map(([reason, label]) => ({
    label,
    onPress(): Menu {
      run(send(reason as CaseReason));
      return { title: strings.reported, actions: [] };
    },
  }));
  return {
    label: strings.report,
    destructive: true,
    onPress: () => ({ title: `${note} ${strings.reportQuestion}`.trim(), actions: reasons }),
  };
}

export function blockAction({ client, strings, run }: Dependencies, userId: string, name: string): MenuAction {
  const action = { label: strings.block, destructive: true };
  const block = () => run(client.outbox.enqueue('Privacy.Block', { user_id: userId }));
  return {
    ...action,
    onPress: () => ({ title: strings.blockQuestion(name), actions: [{ ...action, onPress: block }] }),
  };
}

export function unblockAction({ client, strings, run }: Dependencies, userId: string): MenuAction {
  return { label: strings.unblock, onPress: () => run(client.outbox.enqueue('Privacy.Unblock', { user_id: userId })) };
}

export function leaveAction({ client, strings, run }: Dependencies, chatId: number, name: string): MenuAction {
  const action = { label: strings.leave, destructive: true };
  const leave = () => run(client.outbox.enqueue('Groups.Leave', { conversation_id: chatId }));
  return {
    ...action,
    onPress: () => ({ title: strings.leaveQuestion(name), actions: [{ ...action, onPress: leave }] }),
  };
}
