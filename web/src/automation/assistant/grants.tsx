// Controls which data an assistant may read for the user, and for how long. Changes apply immediately.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import type { AssistantItem, Grant, GrantRequest } from '@kith/sdk/types';
import { titleOf } from '../../store/titles.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { rovingTabIndex, focusList } from '../../ui/keyboard.ts';
import { ChatAvatar } from '../../ui/avatar.tsx';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { Select } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { isMinor } from '../../store/age.ts';
import { isAssistant, type Dialog } from '../../store/dialog.ts';
import { userResource } from '../../store/resource.ts';
import { lastError } from '../../store/outbox.ts';
import { archived, chats, dialog, tribes } from '../../store/state.ts';
import { toDeviceDelay, serverNow } from '../../store/time.ts';
import { formatFutureTime, formatShortTime, formatDuration, t } from '../../i18n/index.ts';
import { hasAll, wordsOf } from '../../i18n/search.ts';
import { Policy, modelLocation } from './consent.tsx';
import { catalog } from '../../store/assistants.ts';
import { Toggle } from '../../ui/rows.tsx';
import { strings } from './strings.ts';

const grants = userResource<readonly Grant[] | undefined>({
  key: 'grants',
  initial: undefined,
  events: ['GrantsChanged', 'ConsentWithdrawn'],
  fetcher: async (call) => (await call('Assistants.Grants', {})).grants ?? [],
  apply: (existing, { method, request }) =>
    method === 'Assistants.Revoke' ? existing?.filter((g) => g.id !== request.id) : existing,
});

const [hour, day] = [3600, 86_400];

/**
 * useGrants returns an assistant's active grants. It uses a timer, because the server sends no event on
 * expiry.
 */
export function useGrants(assistant?: string): Grant[] {
  const turn = useSignal(0);
  const valid = (grants.value ?? []).filter((g) => g.assistant === assistant && g.until! > serverNow());
  const next = Math.min(serverNow() + day * 1000, ...valid.map((g) => g.until!));
  useEffect(() => {
    const timer = setTimeout(() => turn.value++, toDeviceDelay(next - serverNow()));
    return () => clearTimeout(timer);
  }, [grants.value, turn.value]);
  return valid;
}

/** grant bypasses the outbox, so that a delayed retry cannot grant access long after the user intended. */
const grant = (request: GrantRequest) => call('Assistants.Grant', request).then(grants.refresh);

/** revoke uses the outbox, so that a grant revoked offline is removed on reconnect. */
export const revoke = ({ id }: Grant) => void grants.mutate('Assistants.Revoke', { id }).catch(() => {}); // The outbox reports the error.

export const expiryLabel = (g: Grant) => (g.once ? strings.nextQuestion : strings.until(formatFutureTime(g.until!)));
export const rangeLabel = ({ since, before }: Grant) =>
  before
    ? strings.between(since ? formatShortTime(since) : '…', formatShortTime(before))
    : since
      ? strings.since(formatShortTime(since))
      : strings.latest;

const aboutMe = { TAGS: 'star', AREA: 'place', RECOMMENDATIONS: 'tribes' } as const;
type PersonalScope = keyof typeof aboutMe;

/** GrantList lists the data that an assistant may read. `back` reopens the enclosing sheet, if any. */
export function GrantList({ assistant: a, back }: { assistant: AssistantItem; back?: () => void }) {
  const all = useGrants(a.user_id);
  const { questions_left = 0, questions_per_day = 0 } = catalog.value ?? {};
  const allowed = Boolean(catalog.value?.agreed) && connected.value;
  return (
    <>
      <ul>
        {all
          .filter((g) => !(g.scope! in aboutMe))
          .map((g) => (
            <GrantRow key={g.id} grant={g} />
          ))}
        {(Object.keys(aboutMe) as PersonalScope[]).map((scope) => {
          const given = all.find((g) => g.scope === scope);
          return (
            (given || (a.scopes?.includes(scope) && !isMinor())) && (
              <PersonalGrant key={scope} assistant={a.user_id!} scope={scope} given={given} allowed={allowed} />
            )
          );
        })}
      </ul>
      {a.scopes?.includes('CONVERSATION') && (
        <button class="button plain" disabled={!allowed} onClick={() => openSheet(grantSheet(a, undefined, back))}>
          <Icon name="plus" small />
          {strings.addChat}
        </button>
      )}
      <p class="aside-note small">
        <Icon name="lock" small />
        <span>{strings.neverReads}</span>
      </p>
      <dl class="small">
        <dt>{strings.model}</dt>
        <dd>
          {modelLocation(a)} <Policy of={a} />
        </dd>
        <dt>{strings.leftToday}</dt>
        <dd>{strings.leftOf(questions_left, questions_per_day)}</dd>
      </dl>
    </>
  );
}

interface RowProps {
  icon: IconName;
  name: string;
  hint: string;
  on: boolean | undefined;
  disabled?: boolean;
  turn: () => void;
}

const Row = ({ icon, name, hint, on, disabled, turn }: RowProps) => (
  <li>
    <label>
      <Icon name={icon} />
      <span class="grow">
        <b dir="auto">{name}</b>
        <br />
        <span class="small faint">{hint}</span>
      </span>
      <Toggle on={on} disabled={disabled} set={turn} />
    </label>
  </li>
);

function GrantRow({ grant: g }: { grant: Grant }) {
  const d = dialog(g.conversation_id ?? 0);
  const chosen = g.scope === 'MESSAGES';
  return (
    <Row
      icon={d?.info?.type === 'TRIBE' ? 'tribes' : 'chats'}
      name={chosen ? strings.scopes.MESSAGES : d ? titleOf(d) : strings.leftChat}
      hint={`${chosen ? strings.messages(g.messages?.length ?? 0) : rangeLabel(g)} · ${expiryLabel(g)}`}
      on
      turn={() => revoke(g)}
    />
  );
}

/** PersonalGrant is a switch that shares the user's interests, area or recommendations for one day. */
function PersonalGrant({
  assistant,
  scope,
  given,
  allowed,
}: {
  assistant: string;
  scope: PersonalScope;
  given?: Grant;
  allowed: boolean;
}) {
  const requested = useSignal(false);
  useEffect(() => {
    requested.value = false;
  }, [given?.id]);
  const give = async () => {
    requested.value = true;
    try {
      const place = scope === 'AREA' ? await area() : {};
      /** The user may have turned the switch off while waiting for geolocation. */
      if (requested.value) await grant({ assistant, scope, seconds: day, ...place });
    } catch (error) {
      lastError.value = error instanceof Error ? error.message : strings.noFix;
      requested.value = false;
    }
  };
  const turn = () => {
    if (given) revoke(given);
    else if (requested.value) requested.value = false;
    else void give();
  };
  return (
    <Row
      icon={aboutMe[scope]}
      name={strings.scopes[scope]}
      hint={given ? expiryLabel(given) : strings.personal[scope]}
      on={grants.value && (Boolean(given) || requested.value)}
      disabled={!given && !allowed}
      turn={turn}
    />
  );
}

/** area returns the position rounded to 0.1 degrees, so the exact location never leaves the browser. */
async function area() {
  const { latitude, longitude } = await (await import('../../location/nearby/locate.ts')).position();
  return { latitude: Math.round(latitude * 10) / 10, longitude: Math.round(longitude * 10) / 10 };
}

/** grantSheet returns the sheet for sharing a chat or tribe. If `only` is set, it replaces the chat picker. */
export const grantSheet =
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
      }).then(then, (error: Error) => {
        refused.value = error.message;
      });
    };
    return (
      <Sheet title={strings.letRead(a.name ?? '')}>
        <form class="form fixed grant-form" onSubmit={submit}>
          {only ? (
            <p class="soft">{strings.inGroupOnly(titleOf(only))}</p>
          ) : (
            <Chats
              chosen={chosen.value}
              choose={(id) => {
                chosen.value = id;
              }}
            />
          )}
          <ul class="rows">
            <Select
              name={strings.howFarBack}
              now={back.value}
              among={[
                ...[day, 7 * day, 30 * day].map((s) => [s, formatDuration(s)] as const),
                [0, strings.asFarAsFits],
              ]}
              set={(to) => {
                back.value = to;
              }}
            />
            <Select
              name={strings.howLong}
              now={seconds.value}
              among={[
                [0, strings.oneQuestion],
                ...[hour, day, 7 * day, 30 * day].map((s) => [s, formatDuration(s)] as const),
              ]}
              set={(to) => {
                seconds.value = to;
              }}
            />
          </ul>
          <p class={refused.value ? 'small error-text' : 'small soft'} role="status">
            {refused.value || (a.local ? strings.willStay : strings.willGoTo(a.provider ?? ''))}
          </p>
          <footer class="form-actions">
            <button class="button main" disabled={!chosen.value || !connected.value}>
              {strings.allow}
            </button>
          </footer>
        </form>
      </Sheet>
    );
  };

function Chats({ chosen, choose }: { chosen: number; choose: (id: number) => void }) {
  const query = useSignal('');
  const words = wordsOf(query.value);
  const shown = [...chats.value, ...tribes.value, ...archived.value].filter(
    (d) => !isAssistant(d.peer) && !d.info?.protected && !isEncrypted(d.conversation_id) && hasAll(titleOf(d), words),
  );
  return (
    <>
      <label class="field">
        <Icon name="search" small />
        <input
          type="search"
          autofocus
          placeholder={strings.findChat}
          aria-label={strings.findChat}
          value={query.value}
          onInput={(e) => {
            query.value = e.currentTarget.value;
          }}
          onKeyDown={(e) => focusList(e, e.key === 'Enter')}
        />
      </label>
      <ul class="rows people scroll" {...rovingTabIndex}>
        {shown.map((d) => (
          <li key={d.conversation_id}>
            <label>
              <ChatAvatar dialog={d} size={36} />
              <b class="grow truncate" dir="auto">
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
