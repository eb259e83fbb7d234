// The tools that an assistant calls, and the asker's confirmation of a call that can change something.

import { visibleArguments } from '@kith/sdk/tool-calls';
import type { ToolCall, ToolCallState } from '@kith/sdk/types';
import type { VNode } from 'preact';
import { call } from '../../api/socket.ts';
import { useAction } from '../../store/action.ts';
import { Icon } from '../../ui/icons.tsx';
import { strings } from './strings.ts';

/** Where identifies the streaming answer whose calls the user may confirm. */
interface Where {
  conversation_id: number;
  question: number;
}

const icons = { WAITING: 'hourglass', RUNNING: 'clock', DONE: 'check', DECLINED: 'minus', EXPIRED: 'minus' } as const;

const unsentStates: readonly (ToolCallState | undefined)[] = ['WAITING', 'DECLINED', 'EXPIRED'];

/** wasSent reports whether a call has reached its server, or may have. */
export const wasSent = ({ state }: ToolCall): boolean => !unsentStates.includes(state);

interface Props {
  calls?: readonly ToolCall[];
  /** Set if the user is the asker of an answer in progress. */
  confirmsIn?: Where;
  /** Shows the arguments of all calls, where the server has revealed them. */
  showsArguments?: boolean;
}

export function ToolCalls({ calls, confirmsIn, showsArguments }: Props): VNode | null {
  if (!calls?.length) return null;
  return (
    <ul class="tool-calls" aria-label={strings.tools}>
      {calls.map((c) => {
        const asks = c.state === 'WAITING' && confirmsIn;
        const state = strings.toolStates[c.state as keyof typeof strings.toolStates];
        return (
          <li key={c.number} class={asks ? 'asks' : undefined}>
            <Icon name={icons[c.state as keyof typeof icons] ?? 'warn'} small />
            <div>
              <b dir="auto">{c.title || c.tool}</b>
              <p class="small soft">
                <bdi>{c.recipient}</bdi> · {state}
              </p>
            </div>
            {(asks || showsArguments) && c.arguments && <pre dir="ltr">{visibleArguments(c)}</pre>}
            {asks && <Confirmation toolCall={c} where={asks} />}
          </li>
        );
      })}
    </ul>
  );
}

function Confirmation({ toolCall, where }: { toolCall: ToolCall; where: Where }): VNode {
  const { busy, error, handler } = useAction();
  const decide = (allow: boolean) =>
    handler(() => call('Assistants.Confirm', { ...where, call: toolCall.number, allow }));
  return (
    <footer>
      <p class="small" role="status">
        {strings.toolGets(toolCall.recipient ?? '')}
      </p>
      {error && (
        <p class="small error-text" role="alert">
          {error}
        </p>
      )}
      <button class="button" disabled={busy} onClick={decide(false)}>
        {strings.decline}
      </button>
      <button class="button main" disabled={busy} onClick={decide(true)}>
        {strings.allow}
      </button>
    </footer>
  );
}
