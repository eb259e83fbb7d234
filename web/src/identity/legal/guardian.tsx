// Parental consent. An adult approves a child's account by entering the child's code. Guardians cannot
// read the child's messages.

import { signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected, type KithError } from '../../api/socket.ts';
import type { GuardianItem, InviteGuardianResponse } from '@kith/sdk/types';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { enqueue, lastError } from '../../store/outbox.ts';
import { nameOf, person } from '../../store/state.ts';
import { onEvent } from '../../store/sync.ts';
import { formatDateTime, t } from '../../i18n/index.ts';
import { age } from '../../store/age.ts';
import { WardPurposes } from './consents.tsx';
import { strings } from './strings.ts';

/**
 * The children that the user has approved. Undefined if guardians are disabled or the user is not an
 * adult.
 */
const wards = signal<readonly GuardianItem[] | undefined>(undefined);

/** The user ID of the current user's guardian, if any. */
export const guardian = signal<string | undefined>(undefined);

async function ask() {
  const { guardians, band } = age.value;
  const both = guardians ? await call('Guardians.List', {}) : {};
  wards.value = guardians && band === 'ADULT' ? (both.wards ?? []) : undefined;
  guardian.value = both.guardian?.user_id;
}

/** useWards returns the children that the user has approved, and refetches them on mount and reconnect. */
export function useWards() {
  useEffect(() => {
    if (connected.value) void ask().catch(() => {});
  }, [connected.value, age.value]);
  return wards.value;
}

/** Guardian shows a child's guardian, and creates a code with which another adult can take over. */
export function Guardian() {
  const given = useSignal<InviteGuardianResponse | undefined>(undefined);
  const invite = () =>
    void enqueue('Guardians.Invite', { renew: !!given.value }).then(
      (code) => {
        given.value = code;
      },
      () => {},
    );
  useEffect(
    () =>
      onEvent((event) => {
        if (event.type === 'GuardianChanged') void ask().catch(() => {});
      }),
    [],
  );
  useEffect(() => {
    given.value = undefined;
  }, [guardian.value]);
  const id = guardian.value ?? '';
  return (
    <Sheet title={strings.yourGuardian}>
      <div class="form scroll">
        <ul class="rows people">
          <li>
            <PersonAvatar id={id} size={36} />
            <b class="grow truncate" dir="auto">
              {nameOf(person(id))}
            </b>
          </li>
        </ul>
        <p class="soft">{given.value ? strings.needGuardianDescription : strings.otherGuardianDescription}</p>
        <div aria-live="polite">
          {given.value && (
            <>
              <p class="code">{given.value.code}</p>
              <p class="small soft">{strings.codeUntil(formatDateTime(given.value.expires_at!))}</p>
            </>
          )}
        </div>
        <footer class="form-actions">
          <button class="button" onClick={closeSheet}>
            {t.close}
          </button>
          <button class="button main" onClick={invite}>
            {given.value ? strings.newCode : strings.otherGuardian}
          </button>
        </footer>
      </div>
    </Sheet>
  );
}

export function Wards() {
  const code = useSignal('');
  const whose = useSignal('');
  const purposes = useSignal<string[]>([]);
  const refused = useSignal('');
  const go = async (e: Event) => {
    e.preventDefault();
    refused.value = '';
    try {
      if (!whose.value) {
        whose.value = (await call('Guardians.Show', { code: code.value.trim() })).user_id ?? '';
        return;
      }
      await enqueue('Guardians.Accept', { code: code.value.trim(), purposes: purposes.value });
      await ask();
      openSheet(Wards);
      code.value = whose.value = '';
      purposes.value = [];
    } catch (error) {
      refused.value = (error as KithError).message;
      lastError.value = ''; // The form shows the error instead.
    }
  };
  const allow = (user_id: string, purposes: string[]) => {
    wards.value = wards.value?.map((w) => (w.user_id === user_id ? { ...w, purposes } : w));
    enqueue('Guardians.Allow', { user_id, purposes }).catch(ask); // The outbox reports the error.
  };
  const end = (user_id: string) => void enqueue('Guardians.Withdraw', { user_id }).then(ask, () => {});
  return (
    <Sheet title={strings.allowChild}>
      <form class="form" onSubmit={(e) => void go(e)}>
        <label class="field">
          <input
            autofocus
            autocomplete="off"
            autocapitalize="none"
            spellcheck={false}
            placeholder={strings.childCode}
            aria-label={strings.childCode}
            value={code.value}
            onInput={(e) => {
              code.value = e.currentTarget.value;
              whose.value = '';
            }}
          />
        </label>
        {whose.value && (
          <p>
            <b dir="auto">{strings.whoseCode(nameOf(person(whose.value)))}</b>{' '}
            <span class="soft">{strings.allowChildDescription}</span>
          </p>
        )}
        {whose.value && (
          <ul class="rows">
            <WardPurposes
              chosen={purposes.value}
              set={(chosen) => {
                purposes.value = chosen;
              }}
            />
          </ul>
        )}
        <p class="small error-text" role="alert">
          {refused.value}
        </p>
        {!whose.value &&
          wards.value?.map(({ user_id = '', purposes = [] }) => (
            <ul key={user_id} class="rows people" aria-label={nameOf(person(user_id))}>
              <li>
                <PersonAvatar id={user_id} size={36} />
                <b class="grow truncate" dir="auto">
                  {nameOf(person(user_id))}
                </b>
                <button type="button" class="button little" onClick={() => end(user_id)}>
                  {strings.takeBack}
                </button>
              </li>
              <WardPurposes chosen={purposes} set={(chosen) => allow(user_id, chosen)} />
            </ul>
          ))}
        <footer class="form-actions">
          <button type="button" class="button" onClick={closeSheet}>
            {t.close}
          </button>
          <button class="button main" disabled={!code.value.trim()}>
            {whose.value ? strings.allow : t.continue}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}
