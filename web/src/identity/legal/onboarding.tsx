// The steps that a user must complete before connecting, such as accepting the terms. All requests use
// HTTP.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { httpCall } from '../../api/http.ts';
import type { KithError } from '../../api/socket.ts';
import { randomId } from '../../api/session.ts';
import type { GetTermsResponse } from '@kith/sdk/types';
import { signOut } from '../accounts/sign-out.tsx';
import { language, formatDateTime, t } from '../../i18n/index.ts';
import { DataExportOverHttp } from './data-export.tsx';
import { AcceptTerms } from './terms.tsx';
import { countries } from '../../i18n/countries.ts';
import { supportViews, suspensionViews } from '../../slots/account.ts';
import { strings } from './strings.ts';

/** A required step, with the data for its screen. */
type Step =
  | { is: 'BE_REINSTATED'; runBy: string }
  | { is: 'DECLARE_AGE'; country: boolean }
  | { is: 'BE_OLDER'; until: number; runBy: string }
  | { is: 'ACCEPT_TERMS'; terms: GetTermsResponse }
  | { is: 'HAVE_GUARDIAN'; code: string; until: number }
  | { is: 'KEEP_ACCOUNT'; until: number };

/** next returns the next required step, or undefined if none remain. */
async function next(): Promise<Step | undefined> {
  const {
    requirements: [is] = [],
    account_ends_at = 0,
    run_by: runBy = '',
  } = await httpCall('Devices.Requirements', {});
  switch (is) {
    case 'BE_REINSTATED':
      return { is, runBy };
    case 'KEEP_ACCOUNT':
      return { is, until: account_ends_at };
    case 'DECLARE_AGE':
      return { is, country: Boolean((await httpCall('Ages.Get', {})).country_asked) };
    case 'BE_OLDER':
      return { is, runBy, until: (await httpCall('Ages.Get', {})).refused_until ?? 0 };
    case 'ACCEPT_TERMS':
      return { is, terms: await httpCall('Terms.Get', { language: language.value }) };
    case 'HAVE_GUARDIAN': {
      const { code = '', expires_at = 0 } = await httpCall('Guardians.Invite', { request_id: randomId() });
      return { is, code, until: expires_at };
    }
    default:
      return undefined;
  }
}

export function RequiredSteps() {
  const now = useSignal<Step | undefined>(undefined);
  const refused = useSignal('');
  const go = (act: Promise<unknown>) => {
    refused.value = '';
    act
      .then(next)
      .then((step) => {
        if (step) now.value = step;
        else location.reload();
      })
      .catch((error: KithError) => {
        refused.value = error.message || t.notLoadedWhy;
      });
  };
  useEffect(() => go(Promise.resolve()), []);
  const step = now.value;
  const runBy = step && 'runBy' in step && step.runBy && (
    <p class="soft">
      {strings.runBy} <bdi>{step.runBy}</bdi>
    </p>
  );
  const again = (
    <button class="button main" onClick={() => go(Promise.resolve())}>
      {strings.lookAgain}
    </button>
  );
  return (
    <>
      {step?.is === 'BE_REINSTATED' && (
        <>
          <h1>{strings.suspended}</h1>
          {suspensionViews.first(() => go(Promise.resolve()))}
          {runBy}
          {again}
        </>
      )}
      {step?.is === 'KEEP_ACCOUNT' && (
        <>
          <h1>{strings.accountEnds}</h1>
          <p class="soft">{strings.accountEndsDescription(formatDateTime(step.until))}</p>
          <button
            class="button main"
            onClick={() => go(httpCall('Accounts.CancelDelete', { request_id: `keep ${Date.now()}` }))}
          >
            {strings.keepAccount}
          </button>
        </>
      )}
      {step?.is === 'DECLARE_AGE' && (
        <Age
          country={step.country}
          declare={(birth_date, country) =>
            go(httpCall('Ages.Declare', { request_id: `born ${birth_date} ${country}`, birth_date, country }))
          }
        />
      )}
      {step?.is === 'BE_OLDER' && (
        <>
          <h1>{strings.tooYoung}</h1>
          <p class="soft">{step.until > 0 && strings.askAgain(formatDateTime(step.until))}</p>
          {supportViews.first()}
          {runBy}
        </>
      )}
      {step?.is === 'ACCEPT_TERMS' && (
        <AcceptTerms
          terms={step.terms}
          accept={() =>
            go(httpCall('Terms.Accept', { request_id: `terms ${step.terms.version}`, version: step.terms.version }))
          }
        />
      )}
      {step?.is === 'HAVE_GUARDIAN' && (
        <>
          <h1>{strings.needGuardian}</h1>
          <p class="soft">{strings.needGuardianDescription}</p>
          <p class="code" aria-live="polite">
            {step.code}
          </p>
          <p class="small soft">{strings.codeUntil(formatDateTime(step.until))}</p>
          <button class="button main" onClick={() => location.reload()}>
            {strings.wasAllowed}
          </button>
          <button
            class="button plain"
            onClick={() => go(httpCall('Guardians.Invite', { request_id: randomId(), renew: true }))}
          >
            {strings.newCode}
          </button>
        </>
      )}
      {step && step.is !== 'KEEP_ACCOUNT' && (
        <DataExportOverHttp
          fails={(why) => {
            refused.value = why;
          }}
        />
      )}
      <p class="small error-text" role="alert">
        {refused.value}
      </p>
      <button class="button plain" onClick={signOut}>
        {t.signOut}
      </button>
    </>
  );
}

function Age({ country, declare }: { country: boolean; declare: (birth: string, country: string) => void }) {
  const send = (e: Event) => {
    e.preventDefault();
    const form = new FormData(e.currentTarget as HTMLFormElement);
    declare(form.get('born') as string, (form.get('country') as string | null) ?? '');
  };
  return (
    <>
      <h1>{strings.whenBorn}</h1>
      <p class="soft">{country ? strings.onlyAgeGroupNoCountry : strings.onlyAgeGroup}</p>
      <form onSubmit={send}>
        <label class="field">
          <input
            type="date"
            name="born"
            required
            autofocus
            autocomplete="bday"
            max={new Date().toISOString().slice(0, 10)}
            aria-label={strings.birthDate}
          />
        </label>
        {country && (
          <label class="field">
            <select name="country" required autocomplete="country" aria-label={strings.whereYouLive}>
              <option value="">{strings.whereYouLive}</option>
              {countries().map(([code, name]) => (
                <option key={code} value={code}>
                  {name}
                </option>
              ))}
            </select>
          </label>
        )}
        <button class="button main">{t.continue}</button>
      </form>
    </>
  );
}
