// The settings page that lists the connected agents, their chats and their receipts.

import type { AgentItem } from '@kith/sdk/types';
import type { VNode } from 'preact';
import { signInTenant } from '../../api/http.ts';
import { serverUrl } from '../../api/platform.ts';
import { call } from '../../api/socket.ts';
import { ChatChecklist } from '../../components/chat-checklist.tsx';
import { formatDateTime, formatList, t } from '../../i18n/index.ts';
import { isMinor } from '../../store/age.ts';
import { enqueue } from '../../store/outbox.ts';
import { useQuery } from '../../store/queries.ts';
import { dialog } from '../../store/state.ts';
import { titleOf } from '../../store/titles.ts';
import { Copy } from '../../ui/copy.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { closeSheet, confirm, openSheet, Sheet } from '../../ui/sheet.tsx';
import { Skeleton } from '../../ui/skeleton.tsx';
import { shareableChats } from './chats.ts';
import { Receipts } from './receipts.tsx';
import { strings } from './strings.ts';

/** serverAddress names the tenant, because several can share a host name. */
const serverAddress = (): string => serverUrl(signInTenant() ? `/mcp/${signInTenant()}` : '/mcp');

export function AgentSettings(): VNode {
  const [{ value: list }] = useQuery(
    () => call('Agents.List', {}),
    (event) => event.type === 'GrantsChanged',
  );
  return (
    <>
      <Rows>
        {!list && <Skeleton />}
        {list?.available && (
          <li class="agent-address">
            <RowLabel name={serverAddress()} hint={strings.howToConnect} />
            <Copy text={serverAddress()} />
          </li>
        )}
        {list && !list.available && <li class="soft">{isMinor() ? strings.adultsOnly : strings.unavailable}</li>}
      </Rows>
      {list?.agents?.map((agent) => (
        <Agent key={agent.agent_id} agent={agent} />
      ))}
      <h2>{strings.receipts}</h2>
      <Receipts />
    </>
  );
}

const chatsOf = ({ grants = [] }: AgentItem): number[] => grants.map((g) => g.conversation_id!);

function Agent({ agent }: { agent: AgentItem }): VNode {
  const { agent_id, name = '', redirect_host, write, connected_at = 0 } = agent;
  const titles = chatsOf(agent).map((id) => titleOf(dialog(id) ?? {}));
  const disconnect = () =>
    confirm(
      strings.disconnectQuestion(name),
      strings.disconnectDescription,
      strings.disconnect,
      () => void enqueue('Agents.Disconnect', { agent_id }).catch(() => {}), // The outbox reports the error.
    );
  const showReceipts = () =>
    openSheet(() => (
      <Sheet title={strings.receipts}>
        <div class="scroll pad" tabIndex={0}>
          <Receipts agent={agent_id} />
        </div>
      </Sheet>
    ));
  return (
    <>
      <h2 class="agent-row" dir="auto">
        {name}
      </h2>
      <ul class="card rows" aria-label={name}>
        <li class="agent-row">
          <RowLabel
            name={write ? strings.readsAndSends : strings.reads}
            hint={titles.length ? formatList(titles, 'unit') : strings.noChats}
          />
        </li>
        <li class="agent-row">
          <RowLabel name={strings.connected} hint={`${formatDateTime(connected_at)} · ${redirect_host}`} />
        </li>
        <li class="agent-actions">
          <button class="button little" aria-haspopup="dialog" onClick={() => openSheet(() => <Chats agent={agent} />)}>
            {strings.chooseChats}
          </button>
          <button class="button little" aria-haspopup="dialog" onClick={showReceipts}>
            {strings.receipts}
          </button>
          <button class="button little bad" aria-haspopup="dialog" onClick={disconnect}>
            {strings.disconnect}
          </button>
        </li>
      </ul>
    </>
  );
}

function Chats({ agent }: { agent: AgentItem }): VNode {
  const granted = chatsOf(agent);
  const among = [...new Set([...granted.flatMap((id) => dialog(id) ?? []), ...shareableChats()])];
  const save = (ids: readonly number[]) => {
    closeSheet();
    void enqueue('Agents.SetChats', { agent_id: agent.agent_id, conversation_ids: [...ids] }).catch(() => {}); // The outbox reports the error.
  };
  return (
    <Sheet title={strings.chooseChats}>
      <ChatChecklist among={among} initial={granted} action={t.save} done={save} />
    </Sheet>
  );
}
