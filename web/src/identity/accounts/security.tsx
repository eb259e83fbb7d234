// The security settings page: sign-in methods, account recovery and recent activity.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import type { CredentialItem, SecurityEntry, SecurityLogResponse } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { formatShortTime, formatDateTime } from '../../i18n/index.ts';
import {
  changeNumber,
  withReauthentication,
  remove,
  setCredential,
  stopNewNumber,
  type SignInMethod,
} from './credentials.ts';
import { networkLabel } from './network.ts';
import { ownCredentials } from '../../store/credentials.ts';
import { fetchSignInMethods, hasPasskeys, providers, toProvider, signInMethods } from './proofs.ts';
import { showFailure } from './step.tsx';
import { nameOf, cancelReclaim, reclaimAccount } from './reclaim.ts';
import { strings } from './strings.ts';

export function Security() {
  useEffect(() => void fetchSignInMethods(), []);
  return (
    <>
      {signInMethods.value?.url && (
        <>
          <Credentials />
          <Anchor />
        </>
      )}
      {signInMethods.value && <Log />}
    </>
  );
}

function Credentials() {
  const { mail, sms } = signInMethods.value!;
  const all = (way: SignInMethod) => ownCredentials.value.credentials?.filter((c) => c.method === way) ?? [];
  const one = (way: SignInMethod, offered?: boolean) =>
    (offered || all(way)[0]) && (
      <Row
        name={strings.ways[way]}
        has={all(way)[0]}
        change={
          offered
            ? () => (way === 'PHONE' ? changeNumber() : withReauthentication(() => setCredential(way)))
            : undefined
        }
      />
    );
  const next = ownCredentials.value.new_number;
  return (
    <>
      <p class="soft">{strings.securityDescription}</p>
      <h2>{strings.waysToSignIn}</h2>
      <Rows>
        {one('MAIL', mail)}
        {one('PHONE', sms)}
        {next && (
          <li>
            <RowLabel
              name={strings.newNumber}
              hint={`${next.label} · ${strings.from(formatDateTime(next.added_at!))}`}
            />
            <button
              class="button little"
              disabled={!connected.value}
              onClick={() => stopNewNumber().catch(showFailure)}
            >
              {strings.stop}
              <span class="sr"> {strings.newNumber}</span>
            </button>
          </li>
        )}
        {one('PASSWORD', true)}
        {[...all('PASSKEY'), ...all('PROVIDER')].map((c) => (
          <Row key={c.id} name={strings.ways[c.method as SignInMethod]} has={c} />
        ))}
        {hasPasskeys() && (
          <Row
            name={strings.newPasskey}
            hint={strings.passkeyDescription}
            change={() => withReauthentication(() => setCredential('PASSKEY'))}
          />
        )}
        {providers()
          .filter((p) => !all('PROVIDER').some((c) => c.label === p.title))
          .map((p) => (
            <Row
              key={p.provider}
              name={p.title!}
              change={() => withReauthentication(() => toProvider(p.provider, 'Credentials.Add'))}
            />
          ))}
      </Rows>
      <h2>{strings.twoSteps}</h2>
      <Rows>
        {one('SECOND_PASSWORD', true)}
        {all('SECOND_PASSWORD')[0] && one('RECOVERY_MAIL', mail)}
      </Rows>
      <p class="small soft below">{strings.twoStepsDescription}</p>
    </>
  );
}

function Anchor() {
  const { anchor, former, reclaim } = ownCredentials.value;
  if (!anchor) return null;
  const hint = reclaim
    ? strings.takenBackAt(formatDateTime(reclaim.at!))
    : former && (former.second_password ? strings.unlocksUntil : strings.formerUntil)(formatDateTime(former.until!));
  return (
    <>
      <h2>{strings.anchor}</h2>
      <Rows>
        <li>
          <RowLabel name={nameOf(anchor)} hint={hint} />
          {reclaim ? (
            <button
              class="button little"
              disabled={!connected.value}
              onClick={() => cancelReclaim(anchor).catch(showFailure)}
            >
              {strings.stop}
              <span class="sr"> {strings.takeBack}</span>
            </button>
          ) : (
            <button class="button little" disabled={!connected.value} onClick={() => reclaimAccount(anchor)}>
              {strings.takeItBack}
            </button>
          )}
        </li>
      </Rows>
      <p class="small soft below">
        {anchor.method === 'PASSWORD' ? strings.passwordAnchorDescription : strings.anchorDescription}
      </p>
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
      <RowLabel name={name} hint={has ? has.label || strings.since(formatShortTime(has.added_at!)) : hint} />
      {change && (
        <button class="button little" disabled={!connected.value} onClick={change}>
          {has ? strings.change : strings.add}
          <span class="sr"> {name}</span>
        </button>
      )}
      {has && (
        <button
          class="icon"
          disabled={!connected.value}
          aria-label={`${strings.remove} ${name}`}
          onClick={() => withReauthentication(() => remove(has))}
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
    ); // On failure, keep showing the loaded entries.
  useEffect(() => ask({}), [ownCredentials.value]);
  const { entries, cursor } = log.value;
  return (
    <>
      <h2>{strings.activity}</h2>
      {entries?.length ? (
        <Rows>
          {entries.map((e) => (
            <Entry entry={e} />
          ))}
        </Rows>
      ) : (
        entries && <p class="soft">{strings.noActivity}</p>
      )}
      {cursor && (
        <button class="button below" onClick={() => ask(log.value)}>
          {strings.earlier}
        </button>
      )}
    </>
  );
}

/** settingArea names the part of the settings that a method changes. */
function settingArea(method: string): string {
  const areas = strings.settingAreas;
  if (method === 'Privacy.Block' || method === 'Privacy.Unblock') return areas.blocks;
  const byService: Record<string, string> = {
    Profiles: areas.profile,
    Push: areas.notifications,
    ServiceMessages: areas.notifications,
    Consents: areas.consents,
    Accounts: areas.deletion,
  };
  return byService[method.split('.')[0]!] ?? areas.privacy;
}

function Entry({ entry: e }: { entry: SecurityEntry }) {
  const doubts = e.risks?.map((d) => strings.doubts[d as keyof typeof strings.doubts]) ?? [];
  const details = [
    strings.ways[e.method as SignInMethod],
    e.what === 'SETTING_CHANGED' ? settingArea(e.detail!) : e.detail,
    e.city,
    e.network,
    networkLabel(e),
    ...doubts,
    e.server_key && strings.byKey(e.server_key),
  ];
  return (
    <li>
      <RowLabel
        name={strings.happened[e.what as keyof typeof strings.happened]}
        hint={details.filter(Boolean).join(' · ')}
      />
      <time class="small soft" title={formatDateTime(e.at!)}>
        {formatShortTime(e.at!)}
      </time>
    </li>
  );
}
