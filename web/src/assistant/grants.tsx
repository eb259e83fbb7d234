// What an assistant can read for the person, and for how long. Each switch takes effect at once.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, open } from '../api/socket.ts';
import type { AssistantItem, Grant, GrantRequest } from '../api/types.gen.ts';
import { titleOf } from '../dialogs/list.tsx';
import { oneStop, toList } from '../ui/keyboard.ts';
import { ChatFace } from '../ui/avatar.tsx';
import { Icon, type IconName } from '../ui/icons.tsx';
import { Choice } from '../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../ui/sheet.tsx';
import { isMinor } from '../people/minor.ts';
import { isAssistant, type Dialog } from '../store/dialog.ts';
import { mine } from '../store/resource.ts';
import { refusal } from '../store/outbox.ts';
import { archived, chats, dialog, tribes } from '../store/state.ts';
import { onDevice, serverNow } from '../store/time.ts';
import { ahead, dated, lasting, t } from '../i18n/index.ts';
import { hasAll, wordsOf } from '../i18n/search.ts';
import { Policy, where } from './consent.tsx';
import { offered } from './catalog.ts';
import { say } from './strings.ts';

const grants = mine<readonly Grant[]>({
  key: 'grants',
  first: [],
  events: ['GrantsChanged', 'ConsentWithdrawn'],
  ask: async (call) => (await call('Assistants.Grants', {})).grants ?? [],
  after: (there, { method, request }) =>
    method === 'Assistants.Revoke' ? there.filter((g) => g.id !== request.id) : there,
});

const [hour, day] = [3600, 86_400];

/** useGrants returns those for an assistant. No event says that the time of one is over. */
export function useGrants(assistant?: string): Grant[] {
  const turn = useSignal(0);
  const valid = grants.value.filter((g) => g.assistant === assistant && g.until! > serverNow());
  const next = Math.min(serverNow() + day * 1000, ...valid.map((g) => g.until!));
  useEffect(() => {
    const timer = setTimeout(() => turn.value++, onDevice(next - serverNow()));
    return () => clearTimeout(timer);
  }, [grants.value, turn.value]);
  return valid;
}

/** grant does not wait in the outbox: what somebody allows now must not begin some other day. */
const grant = (request: GrantRequest) => call('Assistants.Grant', request).then(grants.refresh);

/** revoke does: who is offline takes it back as soon as the server can be reached. */
export const revoke = ({ id }: Grant) => void grants.does('Assistants.Revoke', { id }).catch(() => {}); // The page shows the server's sentence.

export const untilWhen = (g: Grant) => (g.once ? say.nextQuestion : say.until(ahead(g.until!)));
export const range = ({ since, before }: Grant) =>
  before ? say.between(since ? dated(since) : '…', dated(before)) : since ? say.since(dated(since)) : say.latest;

const aboutMe = { TAGS: 'star', AREA: 'place', RECOMMENDATIONS: 'tribes' } as const;
type AboutMe = keyof typeof aboutMe;

/** Reading is the list of what it can read. back opens again the sheet in which it stands. */
export function Reading({ assistant: a, back }: { assistant: AssistantItem; back?: () => void }) {
  const all = useGrants(a.user_id);
  const { questions_left = 0, questions_per_day = 0 } = offered.value ?? {};
  const allowed = Boolean(offered.value?.agreed) && open.value;
  return (
    <>
      <ul>
        {all
          .filter((g) => !(g.scope! in aboutMe))
          .map((g) => (
            <Granted key={g.id} grant={g} />
          ))}
        {(Object.keys(aboutMe) as AboutMe[]).map((scope) => {
          const given = all.find((g) => g.scope === scope);
          return (
            (given || (a.scopes?.includes(scope) && !isMinor())) && (
              <Personal key={scope} assistant={a.user_id!} scope={scope} given={given} allowed={allowed} />
            )
          );
        })}
      </ul>
      {a.scopes?.includes('CONVERSATION') && (
        <button class="button plain" disabled={!allowed} onClick={() => openSheet(granting(a, undefined, back))}>
          <Icon name="plus" small />
          {say.addChat}
        </button>
      )}
      <p class="aside-note small">
        <Icon name="lock" small />
        <span>{say.neverReads}</span>
      </p>
      <dl class="small">
        <dt>{say.model}</dt>
        <dd>
          {where(a)} <Policy of={a} />
        </dd>
        <dt>{say.leftToday}</dt>
        <dd>{say.leftOf(questions_left, questions_per_day)}</dd>
      </dl>
    </>
  );
}

interface Switched {
  icon: IconName;
  name: string;
  hint: string;
  on: boolean;
  disabled?: boolean;
  turn: () => void;
}

const Row = ({ icon, name, hint, on, disabled, turn }: Switched) => (
  <li>
    <label>
      <Icon name={icon} />
      <span class="grow">
        <b dir="auto">{name}</b>
        <br />
        <span class="small faint">{hint}</span>
      </span>
      {/* biome-ignore lint/a11y/useAriaPropsForRole: a native checkbox exposes its own state */}
      <input class="switch" type="checkbox" role="switch" checked={on} disabled={disabled} onChange={turn} />
    </label>
  </li>
);

function Granted({ grant: g }: { grant: Grant }) {
  const d = dialog(g.conversation_id ?? 0);
  const chosen = g.scope === 'MESSAGES';
  return (
    <Row
      icon={d?.info?.type === 'TRIBE' ? 'tribes' : 'chats'}
      name={chosen ? say.scopes.MESSAGES : d ? titleOf(d) : say.leftChat}
      hint={`${chosen ? say.messages(g.messages?.length ?? 0) : range(g)} · ${untilWhen(g)}`}
      on
      turn={() => revoke(g)}
    />
  );
}

/** Personal is something about the person themselves, which is granted for a day. */
function Personal({
  assistant,
  scope,
  given,
  allowed,
}: {
  assistant: string;
  scope: AboutMe;
  given?: Grant;
  allowed: boolean;
}) {
  const asked = useSignal(false);
  useEffect(() => {
    asked.value = false;
  }, [given?.id]);
  const give = async () => {
    asked.value = true;
    try {
      const place = scope === 'AREA' ? await area() : {};
      if (asked.value) await grant({ assistant, scope, seconds: day, ...place }); // They may have turned it off while the browser was looking.
    } catch (no) {
      refusal.value = no instanceof Error ? no.message : say.noFix;
      asked.value = false;
    }
  };
  const turn = () => {
    if (given) revoke(given);
    else if (asked.value) asked.value = false;
    else void give();
  };
  return (
    <Row
      icon={aboutMe[scope]}
      name={say.scopes[scope]}
      hint={given ? untilWhen(given) : say.personal[scope]}
      on={Boolean(given) || asked.value}
      disabled={!given && !allowed}
      turn={turn}
    />
  );
}

/** area is rounded here, so the exact place never leaves the browser. */
async function area() {
  const { latitude, longitude } = await (await import('../nearby/locate.ts')).position();
  return { latitude: Math.round(latitude * 10) / 10, longitude: Math.round(longitude * 10) / 10 };
}

/** granting returns the sheet in which a chat or a tribe is added; with `only`, that one. */
export const granting =
  (a: AssistantItem, only?: Dialog, then = closeSheet) =>
  () => {
    const chosen = useSignal(only?.conversation_id ?? 0);
    const [back, seconds, refused] = [useSignal(7 * day), useSignal(hour), useSignal('')];
    const submit = (e: Event) => {
      e.preventDefault();
      const since = back.value && Math.round(serverNow()) - back.value * 1000;
      grant({
        assistant: a.user_id,
        scope: 'CONVERSATION',
        conversation_id: chosen.value,
        since,
        seconds: seconds.value,
      }).then(then, (no: Error) => {
        refused.value = no.message;
      });
    };
    return (
      <Sheet title={say.letRead(a.name ?? '')}>
        <form class="form fixed granting" onSubmit={submit}>
          {only ? (
            <p class="soft">{say.inGroupOnly(titleOf(only))}</p>
          ) : (
            <Chats
              chosen={chosen.value}
              choose={(id) => {
                chosen.value = id;
              }}
            />
          )}
          <ul class="rows">
            <Choice
              name={say.howFarBack}
              now={back.value}
              among={[...[day, 7 * day, 30 * day].map((s) => [s, lasting(s)] as const), [0, say.asFarAsFits]]}
              set={(to) => {
                back.value = to;
              }}
            />
            <Choice
              name={say.howLong}
              now={seconds.value}
              among={[[0, say.oneQuestion], ...[hour, day, 7 * day, 30 * day].map((s) => [s, lasting(s)] as const)]}
              set={(to) => {
                seconds.value = to;
              }}
            />
          </ul>
          <p class={refused.value ? 'small wrong' : 'small soft'} role="status">
            {refused.value || (a.local ? say.willStay : say.willGoTo(a.provider ?? ''))}
          </p>
          <footer class="ends">
            <button class="button main" disabled={!chosen.value || !open.value}>
              {say.allow}
            </button>
          </footer>
        </form>
      </Sheet>
    );
  };

function Chats({ chosen, choose }: { chosen: number; choose: (id: number) => void }) {
  const sought = useSignal('');
  const words = wordsOf(sought.value);
  const shown = [...chats.value, ...tribes.value, ...archived.value].filter(
    (d) => !isAssistant(d.peer) && !d.info?.protected && hasAll(titleOf(d), words),
  );
  return (
    <>
      <label class="field">
        <Icon name="search" small />
        <input
          type="search"
          autofocus
          placeholder={say.findChat}
          aria-label={say.findChat}
          value={sought.value}
          onInput={(e) => {
            sought.value = e.currentTarget.value;
          }}
          onKeyDown={(e) => toList(e, e.key === 'Enter' && !e.isComposing)}
        />
      </label>
      <ul class="rows people scroll" {...oneStop}>
        {shown.map((d) => (
          <li key={d.conversation_id}>
            <label>
              <ChatFace dialog={d} size={36} />
              <b class="grow cut" dir="auto">
                {titleOf(d)}
              </b>
              <input
                class="pick"
                type="radio"
                name="chat"
                data-item
                tabIndex={-1}
                checked={chosen === d.conversation_id}
                onChange={() => choose(d.conversation_id!)}
              />
            </label>
          </li>
        ))}
        {!shown.length && <li class="soft">{t.nothingFound}</li>}
      </ul>
    </>
  );
}
