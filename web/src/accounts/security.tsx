// Settings: how the person signs in, and what has happened to their account.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, open } from '../api/socket.ts';
import type { CredentialItem, SecurityEntry, SecurityLogResponse } from '../api/types.gen.ts';
import { Icon } from '../ui/icons.tsx';
import { Name, Rows } from '../ui/rows.tsx';
import { brief, moment } from '../i18n/all.ts';
import { changeNumber, confirmed, remove, set, stopNewNumber, type Way } from './credentials.ts';
import { own } from './state.ts';
import { askWays, hasPasskeys, providers, toProvider, ways } from './proofs.ts';
import { failed } from './step.tsx';
import { nameOf, stopTakeBack, takeBack } from './reclaim.ts';
import { say } from './strings.ts';

export function Security() {
  useEffect(() => void askWays(), []);
  return (
    <>
      {ways.value?.url && (
        <>
          <Credentials />
          <Anchor />
        </>
      )}
      {ways.value && <Log />}
    </>
  );
}

function Credentials() {
  const { mail, sms } = ways.value!;
  const all = (way: Way) => own.value.credentials?.filter((c) => c.method === way) ?? [];
  const one = (way: Way, offered?: boolean) =>
    (offered || all(way)[0]) && (
      <Row
        name={say.ways[way]}
        has={all(way)[0]}
        change={offered ? () => (way === 'PHONE' ? changeNumber() : confirmed(() => set(way))) : undefined}
      />
    );
  const next = own.value.new_number;
  return (
    <>
      <p class="soft">{say.securitySays}</p>
      <h2>{say.waysToSignIn}</h2>
      <Rows>
        {one('MAIL', mail)}
        {one('PHONE', sms)}
        {next && (
          <li>
            <Name name={say.newNumber} hint={`${next.label} · ${say.from(moment(next.added_at!))}`} />
            <button class="button little" disabled={!open.value} onClick={() => stopNewNumber().catch(failed)}>
              {say.stop}
              <span class="sr"> {say.newNumber}</span>
            </button>
          </li>
        )}
        {one('PASSWORD', true)}
        {[...all('PASSKEY'), ...all('PROVIDER')].map((c) => (
          <Row key={c.id} name={say.ways[c.method as Way]} has={c} />
        ))}
        {hasPasskeys() && (
          <Row name={say.newPasskey} hint={say.passkeySays} change={() => confirmed(() => set('PASSKEY'))} />
        )}
        {providers()
          .filter((p) => !all('PROVIDER').some((c) => c.label === p.title))
          .map((p) => (
            <Row
              key={p.provider}
              name={p.title!}
              change={() => confirmed(() => toProvider(p.provider, 'Credentials.Add'))}
            />
          ))}
      </Rows>
      <h2>{say.twoSteps}</h2>
      <Rows>
        {one('SECOND_PASSWORD', true)}
        {all('SECOND_PASSWORD')[0] && one('RECOVERY_MAIL', mail)}
      </Rows>
      <p class="small soft below">{say.twoStepsSays}</p>
    </>
  );
}

function Anchor() {
  const { anchor, former, reclaim } = own.value;
  if (!anchor) return null;
  const hint = reclaim
    ? say.takenBackAt(moment(reclaim.at!))
    : former && (former.second_password ? say.unlocksUntil : say.formerUntil)(moment(former.until!));
  return (
    <>
      <h2>{say.anchor}</h2>
      <Rows>
        <li>
          <Name name={nameOf(anchor)} hint={hint} />
          {reclaim ? (
            <button class="button little" disabled={!open.value} onClick={() => stopTakeBack(anchor).catch(failed)}>
              {say.stop}
              <span class="sr"> {say.takeBack}</span>
            </button>
          ) : (
            <button class="button little" disabled={!open.value} onClick={() => takeBack(anchor)}>
              {say.takeItBack}
            </button>
          )}
        </li>
      </Rows>
      <p class="small soft below">{anchor.method === 'PASSWORD' ? say.passwordAnchorSays : say.anchorSays}</p>
    </>
  );
}

function Row({
  name,
  hint,
  has,
  change,
}: {
  name: string;
  hint?: string;
  has?: CredentialItem;
  change?: () => unknown;
}) {
  return (
    <li>
      <Name name={name} hint={has ? has.label || say.since(brief(has.added_at!)) : hint} />
      {change && (
        <button class="button little" disabled={!open.value} onClick={change}>
          {has ? say.change : say.add}
          <span class="sr"> {name}</span>
        </button>
      )}
      {has && (
        <button
          class="icon"
          disabled={!open.value}
          aria-label={`${say.remove} ${name}`}
          onClick={() => confirmed(() => remove(has))}
        >
          <Icon name="bin" />
        </button>
      )}
    </li>
  );
}

function Log() {
  const log = useSignal<SecurityLogResponse>({});
  const ask = ({ entries = [], cursor }: SecurityLogResponse) =>
    void call('Credentials.Log', { cursor, limit: 20 }).then(
      (page) => {
        log.value = { ...page, entries: [...entries, ...(page.entries ?? [])] };
      },
      () => {},
    ); // Offline: what was known is shown.
  useEffect(() => ask({}), [own.value]);
  const { entries, cursor } = log.value;
  return (
    <>
      <h2>{say.activity}</h2>
      {entries?.length ? (
        <Rows>
          {entries.map((e) => (
            <Entry entry={e} />
          ))}
        </Rows>
      ) : (
        entries && <p class="soft">{say.noActivity}</p>
      )}
      {cursor && (
        <button class="button below" onClick={() => ask(log.value)}>
          {say.earlier}
        </button>
      )}
    </>
  );
}

function Entry({ entry: e }: { entry: SecurityEntry }) {
  const doubts = e.risks?.map((d) => say.doubts[d as keyof typeof say.doubts]) ?? [];
  const details = [
    say.ways[e.method as Way],
    e.detail,
    e.city,
    e.network,
    ...doubts,
    e.server_key && say.byKey(e.server_key),
  ];
  return (
    <li>
      <Name name={say.happened[e.what as keyof typeof say.happened]} hint={details.filter(Boolean).join(' · ')} />
      <time class="small soft" title={moment(e.at!)}>
        {brief(e.at!)}
      </time>
    </li>
  );
}
