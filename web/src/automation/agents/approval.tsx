// The screen on which a user approves an agent's OAuth request.

import type { DescribeAgentResponse } from '@kith/sdk/types';
import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { httpCall } from '../../api/http.ts';
import { call } from '../../api/socket.ts';
import { ChatChecklist } from '../../components/chat-checklist.tsx';
import { t } from '../../i18n/index.ts';
import { useAction } from '../../store/action.ts';
import { consents } from '../../store/consents.ts';
import { me, nameOf, person } from '../../store/state.ts';
import { Switch } from '../../ui/rows.tsx';
import { openSheet, Sheet } from '../../ui/sheet.tsx';
import { shareableChats } from './chats.ts';
import { strings } from './strings.ts';

const purpose = 'agents';

/** AgentLink opens the approval for the route that the server's authorization endpoint redirects to. */
export function AgentLink({ request }: { request: string }): null {
  useEffect(() => {
    openSheet(() => <Approval request={request} />);
    location.replace('#/');
  }, [request]);
  return null;
}

/** describe validates the request. It rejects with a message for the user if they cannot approve it. */
async function describe(request: string): Promise<DescribeAgentResponse> {
  const [agent, own] = await Promise.all([httpCall('Agents.Describe', { request }), httpCall('Agents.List', {})]);
  if (!own.available) throw new Error(strings.adultsOnly);
  return agent;
}

function Approval({ request }: { request: string }): VNode {
  const agent = useSignal<DescribeAgentResponse | undefined>(undefined);
  const { error, run } = useAction();
  useEffect(() => {
    void run(async () => {
      agent.value = await describe(request);
    });
  }, [request]);
  return (
    <Sheet title={strings.connectTitle}>
      {agent.value?.ticket ? (
        <Choices agent={agent.value} />
      ) : agent.value ? (
        <InvalidRequest agent={agent.value} />
      ) : (
        <p class={error ? 'pad error-text' : 'pad soft'} role={error ? 'alert' : 'status'}>
          {error || t.loading}
        </p>
      )}
    </Sheet>
  );
}

/** InvalidRequest links back to the agent with the error. An automatic redirect would be an open redirector. */
function InvalidRequest({ agent }: { agent: DescribeAgentResponse }): VNode {
  return (
    <div class="pad">
      <p class="error-text" role="alert">
        {strings.invalidRequest}
      </p>
      <a class="button" href={agent.deny_url} rel="noreferrer">
        {strings.returnTo(agent.redirect_host ?? '')}
      </a>
    </div>
  );
}

/** giveConsent records the consent that the approval screen describes, unless the user has already given it. */
async function giveConsent(): Promise<void> {
  const consent = (await call('Consents.List', {})).consents?.find((c) => c.purpose === purpose);
  if (!consent?.given) await consents.mutate('Consents.Give', { purpose, version: consent?.version });
}

function Choices({ agent }: { agent: DescribeAgentResponse }): VNode {
  const { name = '', redirect_host = '', local, wants_write, ticket, deny_url = '' } = agent;
  const write = useSignal(false);
  const approved = useSignal(false);
  const { busy, error, run } = useAction();
  const approve = (ids: readonly number[]) =>
    run(async () => {
      await giveConsent();
      const reply = await httpCall('Agents.Approve', { ticket, conversation_ids: [...ids], write: write.value });
      approved.value = true; // The page stays visible while the agent's address loads.
      location.assign(reply.redirect_url!);
    });
  if (approved.value)
    return (
      <p class="pad" role="status">
        {strings.returning}
      </p>
    );
  return (
    <div class="agent-approval">
      <div class="pad">
        <p>
          <b>
            <bdi>{name}</bdi>
          </b>{' '}
          {strings.asks(nameOf(person(me.value!)))}
        </p>
        <p class="small">{local ? strings.goesToDevice(redirect_host) : strings.goesTo(redirect_host)}</p>
      </div>
      <ChatChecklist
        among={shareableChats()}
        action={busy ? t.loading : strings.allow}
        done={(ids) => void approve(ids)}
        below={() => (
          <>
            {wants_write && (
              <ul class="rows">
                <Switch
                  name={strings.maySend}
                  hint={strings.maySendDescription(name)}
                  on={write.value}
                  set={(on) => {
                    write.value = on;
                  }}
                />
              </ul>
            )}
            <p class="small soft">{strings.consent}</p>
            {error && (
              <p class="small error-text" role="alert">
                {error}
              </p>
            )}
          </>
        )}
        cancel={
          <a class="button" href={deny_url} rel="noreferrer">
            {strings.deny}
          </a>
        }
      />
    </div>
  );
}
