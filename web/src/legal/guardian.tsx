// Adults allow children to use the server, by the code that a child sees. They never see what
// the child writes.

import { signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected, type ApiError } from '../api/socket.ts';
import type { GuardianItem, InviteGuardianResponse } from '../api/types.gen.ts';
import { PersonAvatar } from '../ui/avatar.tsx';
import { closeSheet, openSheet, Sheet } from '../ui/sheet.tsx';
import { enqueue, lastError } from '../store/outbox.ts';
import { nameOf, person } from '../store/state.ts';
import { onEvent } from '../store/sync.ts';
import { formatDateTime, t } from '../i18n/all.ts';
import { age } from '../people/report-age.tsx';
import { WardPurposes } from './consents.tsx';
import { strings } from './strings.ts';

/** wards are the children whom the person allows it; undefined: this server needs no guardians, or the person is no adult. */
const wards = signal<readonly GuardianItem[] | undefined>(undefined);

/** guardian is the adult who allows it to the person, if they need one. */
export const guardian = signal<string | undefined>(undefined);

async function ask() {
  const { guardians, band } = age.value;
  const both = guardians ? await call('Guardians.List', {}) : {};
  wards.value = guardians && band === 'ADULT' ? (both.wards ?? []) : undefined;
  guardian.value = both.guardian?.user_id;
}

/** useWards returns them, and asks for them when a page opens. */
export function useWards() {
  useEffect(() => {
    if (connected.value) void ask().catch(() => {});
  }, [connected.value, age.value]);
  return wards.value;
}

/** Guardian shows a child who their guardian is, and gives them the code with which another adult takes that place. */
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
            <b class="grow cut" dir="auto">
              {nameOf(person(id))}
            </b>
          </li>
        </ul>
        <p class="soft">{given.value ? strings.needGuardianSays : strings.otherGuardianSays}</p>
        <div aria-live="polite">
          {given.value && (
            <>
              <p class="code">{given.value.code}</p>
              <p class="small soft">{strings.codeUntil(formatDateTime(given.value.expires_at!))}</p>
            </>
          )}
        </div>
        <footer class="ends">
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
    } catch (no) {
      refused.value = (no as ApiError).message;
      lastError.value = ''; // It is said here.
    }
  };
  const allow = (user_id: string, purposes: string[]) => {
    wards.value = wards.value?.map((w) => (w.user_id === user_id ? { ...w, purposes } : w));
    enqueue('Guardians.Allow', { user_id, purposes }).catch(ask); // The page shows the server's sentence.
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
            <span class="soft">{strings.allowChildSays}</span>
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
        <p class="small wrong" role="alert">
          {refused.value}
        </p>
        {!whose.value &&
          wards.value?.map(({ user_id = '', purposes = [] }) => (
            <ul key={user_id} class="rows people" aria-label={nameOf(person(user_id))}>
              <li>
                <PersonAvatar id={user_id} size={36} />
                <b class="grow cut" dir="auto">
                  {nameOf(person(user_id))}
                </b>
                <button type="button" class="button little" onClick={() => end(user_id)}>
                  {strings.takeBack}
                </button>
              </li>
              <WardPurposes chosen={purposes} set={(chosen) => allow(user_id, chosen)} />
            </ul>
          ))}
        <footer class="ends">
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
