// Each way to show who one is ends in a Proof, whether it is for signing in or for a change.

import { signal } from '@preact/signals';
import { installation, knock } from '../api/http.ts';
import { Refused } from '../api/socket.ts';
import type { FinishSignInRequest, Proof, SignInMethodsResponse } from '../api/types.gen.ts';
import { language, t } from '../i18n/all.ts';
import type { Show, Step } from './step.tsx';
import { say } from './strings.ts';

/** ways is what the server offers. Without a url, people do not sign in here; undefined: not known yet. */
export const ways = signal<(SignInMethodsResponse & { offline?: boolean }) | undefined>(undefined);

export const askWays = () =>
  knock('SignIn.Methods', {}).then(
    (w) => {
      ways.value = w;
    },
    (no: { code: string }) => {
      if (!ways.value?.url) ways.value = { offline: no.code === 'lost' };
    },
  );

/** Passkeys and providers know the server by one address. */
const home = () => ways.value?.url === location.origin;
export const providers = () => (home() && ways.value?.providers) || [];
export const hasPasskeys = () =>
  Boolean(home() && ways.value?.passkeys && globalThis.PublicKeyCredential?.parseRequestOptionsFromJSON);

export type Use = (proof: Proof) => unknown;

/** byCode sends a code, and asks for it. */
export async function byCode(
  show: Show,
  to: string,
  use: Use,
  others: Step['others'] = [],
  how: { call?: boolean; ticket?: string } = {},
) {
  const { challenge, caller, long_code } = await knock('SignIn.SendCode', {
    installation: installation(),
    to,
    ...how,
    language: language.value,
  });
  const { codes, call: calls } = ways.value ?? {};
  show({
    title: say.enterCode,
    says: caller ? say.weCall(to, caller) : (long_code ? say.longCodeSent : say.codeSent)(to),
    fields: [long_code ? [say.longCode, 'longCode'] : [say.code, 'code']],
    main: [t.continue, (answer) => use({ challenge, answer })],
    others: [
      codes && [say.showCodes, () => window.open(codes), 'plain'],
      !long_code && [say.sendAgain, () => byCode(show, to, use, others, { ticket: how.ticket }), 'plain'],
      calls &&
        !caller &&
        !long_code &&
        !to.includes('@') && [say.callMe, () => byCode(show, to, use, others, { call: true }), 'plain'],
      ...others,
    ],
  });
}

/** only returns what was typed if it is of a kind. The server takes both, and would change the other one. */
export function only(kind: 'MAIL' | 'PHONE', typed: string) {
  if (!{ MAIL: /.@.+\../, PHONE: /^\+[\d ().-]+$/ }[kind].test(typed))
    throw new Refused('invalid', say.enterOnly[kind]);
  return typed;
}

/** byKnownAddress asks for an address of which the server knows only a label, and sends a code there. */
export function byKnownAddress(show: Show, label: string, use: Use, others?: Step['others'], ticket?: string) {
  const kind = label.includes('@') ? 'MAIL' : 'PHONE';
  show({
    title: say.codeTo(label),
    says: say.typeItWhole,
    fields: [[say.ways[kind], kind]],
    main: [say.sendCode, (to) => byCode(show, only(kind, to), use, others, { ticket })],
    others,
  });
}

export async function byPasskey(): Promise<Proof> {
  const { challenge, options } = await knock('SignIn.UsePasskey', { installation: installation() });
  return {
    challenge,
    answer: JSON.stringify(
      await navigator.credentials.get({
        publicKey: PublicKeyCredential.parseRequestOptionsFromJSON(JSON.parse(options!)),
      }),
    ),
  };
}

export async function newPasskey(name: string): Promise<Proof> {
  const { challenge, options } = await knock('Credentials.NewPasskey', { name });
  return {
    challenge,
    answer: JSON.stringify(
      await navigator.credentials.create({
        publicKey: PublicKeyCredential.parseCreationOptionsFromJSON(JSON.parse(options!)),
      }),
    ),
  };
}

const away = 'kith-provider';
/** On a device that is signed in, SignIn.Finish takes the account back. */
export type Errand = 'SignIn.Finish' | 'Credentials.Add' | 'Credentials.Confirm' | 'Credentials.StopReclaim';

/** toProvider leaves the page. fromProvider goes on when the person is back. */
export async function toProvider(provider: string | undefined, method: Errand, choice?: FinishSignInRequest) {
  const { challenge, url } = await knock('SignIn.UseProvider', { installation: installation(), provider });
  sessionStorage.setItem(away, JSON.stringify({ challenge, method, provider, choice, back: location.hash }));
  location.assign(url!);
}

export function fromProvider():
  | { method: Errand; proof: Proof; provider?: string; choice?: FinishSignInRequest }
  | undefined {
  if (!location.search.includes('state=')) return undefined;
  const answer = location.href;
  const { challenge, method, provider, choice, back = '' } = JSON.parse(sessionStorage.getItem(away) ?? '{}');
  sessionStorage.removeItem(away);
  history.replaceState(null, '', location.pathname);
  if (back) location.replace(back);
  return challenge && { method, provider, choice, proof: { challenge, answer } };
}
