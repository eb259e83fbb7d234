// The sign-in screen. New users sign up through the same form.

import { createLinkKey, type LinkKey } from '@kith/sdk/encryption/link';
import { isEncryptionSupported } from '@kith/sdk/encryption/state';
import { signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { QRCode } from '../../ui/qr-code.tsx';
import { installation, httpCall, sharedStorage, acceptTokens } from '../../api/http.ts';
import type { KithError } from '../../api/socket.ts';
import { clearSession, inPortal, saveSession, randomId, type Session } from '../../api/session.ts';
import type { FinishSignInRequest, FinishSignInResponse, Proof, SecondFactor } from '@kith/sdk/types';
import { formatList, formatDateTime, t } from '../../i18n/index.ts';
import { readRoute } from '../../route.ts';
import { signUpRoute, reclaimedRoute } from '../../store/credentials.ts';
import { keepLinkKey } from '../../store/link-key.ts';
import { addressKind } from './address.ts';
import { fetchPreview, invitationInUrl, maySignUp, refusalOf, useInvitation, type Invitation } from './invitation.ts';
import {
  byCode,
  byKnownAddress,
  byPasskey,
  fromProvider,
  hasPasskeys,
  providers,
  toProvider,
  signInMethods,
} from './proofs.ts';
import { Form, errorMessage, type Button, type Step, type StepAction } from './step.tsx';
import { localizeReclaimError } from './reclaim.ts';
import { strings } from './strings.ts';
import { nativeApp } from '../../api/platform.ts';

/** The current step, or undefined for the initial form. */
const now = signal<Step | undefined>(undefined);
const show = (step?: Step) => {
  now.value = step;
};
const back = (): Button => [strings.back, () => show(), 'plain'];
const failed = (error: unknown) =>
  show({ title: strings.notSignedIn, description: errorMessage(error), others: [back()] });

/** The routes that users share as links, except one-time invitations. A new user returns to such a route. */
const sharedRoute = /^#\/(@|(c|t|people|stickers|connect-agent)\/|invite\/(?!once-))/;

const signedIn = signal<Session | undefined>(undefined);

export function Welcome({
  title,
  description,
  enter,
}: {
  title: string;
  description: string;
  enter: (who: Session) => void;
}) {
  useEffect(() => {
    const returned = fromProvider();
    if (returned) readRoute(); // The URL has its invite link again.
    if (returned?.method === 'SignIn.Finish')
      finish({ ...returned.choice, proof: returned.proof }, returned.provider).catch(failed);
    return signedIn.subscribe((who) => {
      if (!who) return;
      signedIn.value = now.value = undefined;
      enter(who);
    });
  }, []);
  const invitation = useInvitation(signInMethods.value?.sign_up);
  const step =
    now.value ?? (description ? first(title, description) : first(invitation?.name || title, invitation?.description));
  return (
    <>
      {!now.value && invitation?.photo && <InvitationPhoto {...invitation} />}
      <h1 dir="auto">{step.title}</h1>
      <Form key={now.value} step={step} />
    </>
  );
}

const InvitationPhoto = ({ photo, isPersonal }: Invitation) => (
  <span class={isPersonal ? 'avatar' : 'avatar group'} style={{ '--d': '88px' }}>
    <img src={photo} alt="" />
  </span>
);

function first(title: string, description?: string): Step {
  const { mail, sms, password_sign_up, sign_up = 'open' } = signInMethods.value!;
  const usual = { invited: strings.inviteOnly, closed: strings.signUpClosed }[sign_up];
  const byName = password_sign_up && maySignUp(sign_up);
  const isNewcomer = !mail && !sms && invitationInUrl(); // The field cannot create their account.
  return {
    title,
    description: description || usual || (mail || sms ? strings.signInOrUp : ''),
    fields: [[names(), 'name']],
    main: [t.continue, (name) => onward(name, {})],
    others: [
      byName && isNewcomer && [strings.signUpByName, signUp],
      hasPasskeys() && [strings.usePasskey, async () => finish({ proof: await byPasskey() })],
      ...services({}),
      !inPortal && [
        strings.useOtherDevice,
        () =>
          show({ title: strings.scan, description: strings.scanDescription, shows: <LinkingCode />, others: [back()] }),
        'plain',
      ],
      (mail || sms) && [strings.usePassword, (name) => password(name, {}), 'plain'],
      byName && !isNewcomer && [strings.signUpByName, signUp, 'plain'],
      [strings.stolen, takeBack, 'plain'],
    ],
  };
}

function takeBack() {
  const choice = { reclaim: true };
  show({
    title: strings.takeBack,
    description: `${strings.useOldest} ${strings.secureFirst}\n\n${strings.takeBackDescription}\n\n${strings.askSupport}`,
    fields: [[names(), 'name']],
    main: [t.continue, (name) => onward(name, choice), 'bad'],
    others: [...services(choice), back()],
  });
}

function onward(name: string, choice: FinishSignInRequest) {
  if ((signedIn.value = saveSession(name))) return undefined; // The user pasted a sign-in link.
  const kind = addressKind(name);
  const coded = kind && signInMethods.value![kind === 'MAIL' ? 'mail' : 'sms'];
  if (!coded) return password(name, choice);
  const send = (existing_account: boolean) =>
    byCode(show, name, (proof) => finish({ ...choice, proof }), [back()], { existing_account });
  const start = (): Promise<void> =>
    send(Boolean(choice.reclaim)).catch((error: KithError) =>
      showRegion(error, start, [strings.haveAccountHere, () => send(true), 'plain']),
    );
  return start();
}

/** showRefusal explains why no account was created, and leads back to the sign-in form. */
function showRefusal(description: string) {
  show({ title: strings.notSignedUp, description, main: [strings.signIn, () => show()] });
  void fetchPreview();
}

/** showRegion tells a new user where to sign up. It rethrows an error that is not about regions. */
function showRegion(error: KithError, retry: StepAction, signInHere?: Button) {
  const { region = '', url = '' } = error.params ?? {};
  const others = [signInHere, back()];
  if (error.reason === 'wrong_region')
    show({
      title: strings.yourRegion(region),
      description: strings.yourRegionDescription(new URL(url).host),
      main: [t.continue, () => (nativeApp?.switchServer ? nativeApp.switchServer(url) : location.assign(url))],
      others,
    });
  else if (error.reason === 'region_unavailable')
    show({
      title: strings.regionUnavailable,
      description: strings.regionUnavailableDescription(region, new URL(url).host),
      main: [t.tryAgain, retry],
      others,
    });
  else if (error.reason === 'no_region')
    show({ title: strings.noRegion, description: strings.noRegionDescription, others });
  else throw error;
}

const services = (choice: FinishSignInRequest) =>
  providers().map(
    (p): Button => [
      strings.continueWith(p.title!),
      () => toProvider(p.provider, 'SignIn.Finish', choice).then(clearSession),
    ],
  );

function names() {
  const all = formatList(
    [signInMethods.value!.mail && strings.mail, signInMethods.value!.sms && strings.phone, strings.username].filter(
      Boolean,
    ) as string[],
    'disjunction',
  );
  return all.charAt(0).toUpperCase() + all.slice(1).replace(', or ', ' or '); // Drop the serial comma.
}

const password = (known: string, choice: FinishSignInRequest) =>
  show({
    title: strings.enterPassword,
    description: known,
    fields: known
      ? [[strings.ways.PASSWORD, 'password']]
      : [
          [names(), 'name'],
          [strings.ways.PASSWORD, 'password'],
        ],
    main: [
      strings.signIn,
      (...typed) => finish({ ...choice, proof: { name: known || typed[0], answer: typed.at(-1) } }),
    ],
    others: [back()],
  });

function signUp() {
  const request_id = randomId();
  show({
    title: strings.newAccount,
    description: strings.newAccountDescription,
    fields: [
      [strings.chooseUsername, 'name'],
      [strings.ways.PASSWORD, 'newPassword'],
    ],
    main: [strings.signUp, (name, answer) => finish({ proof: { name, answer }, sign_up: true, request_id })],
    others: [back()],
  });
}

/**
 * finish calls SignIn.Finish, then signs in or shows the next step. While approval from another device is
 * pending, it returns the link for the QR code.
 */
async function finish(request: FinishSignInRequest, provider?: string): Promise<string | undefined> {
  // A provider's response is single-use, so a retry must redirect to the provider again.
  const again = (choice: FinishSignInRequest) =>
    provider
      ? toProvider(provider, 'SignIn.Finish', { ignore_former: request.ignore_former, ...choice })
      : finish({ ...request, ...choice });
  const { tokens, created, second_factor, dormant, former, link } = await httpCall('SignIn.Finish', {
    ...request,
    invitation: invitationInUrl(),
    installation: installation(),
    cookie: !nativeApp?.secrets,
  }).catch((error: KithError) => {
    if (request.reclaim) localizeReclaimError(error);
    const refusal = refusalOf(error);
    if (refusal) showRefusal(refusal);
    else showRegion(error, () => again({}));
    return {} as FinishSignInResponse;
  });
  if (tokens && request.reclaim) location.replace((sharedStorage[reclaimedRoute] = reclaimedRoute));
  if (created && !inPortal)
    location.replace(signUpRoute + (sharedRoute.test(location.hash) ? location.hash.slice(1) : ''));
  if (tokens) signedIn.value = acceptTokens(tokens);
  else if (former) {
    const { accounts = [], other_account } = former;
    const several = accounts.length > 1;
    const each = accounts.map(
      ({ added_at }): Button => [
        several ? strings.takeBackAccount(formatDateTime(added_at!)) : strings.takeBack,
        () => again({ reclaim: true, added_at }),
      ],
    );
    show({
      title: strings.wasItYou,
      description: `${[strings.formerDescription(formatDateTime(accounts[0]!.left_at!)), several && strings.formerSeveral, other_account && strings.formerTaken].filter(Boolean).join(' ')}\n\n${strings.takeBackDescription}`,
      others: [
        ...each,
        [other_account ? strings.toOtherAccount : strings.numberIsNew, () => again({ ignore_former: true })],
        back(),
      ],
    });
  } else if (dormant) {
    show({
      title: strings.dormant,
      description: strings.dormantDescription,
      others: [
        [strings.accountIsMine, () => (second_factor ? second(second_factor, request, again) : show())],
        [strings.numberIsNew, () => finish({ ...request, sign_up: true })],
      ],
    });
  } else if (second_factor) second(second_factor, request, again);
  return link;
}

function second(
  { ticket, hint, recovery, passkey, reclaim }: SecondFactor,
  first: FinishSignInRequest,
  again: (choice: FinishSignInRequest) => unknown,
) {
  const use = (proof: Proof) => finish({ ticket, proof, reclaim: first.reclaim });
  const reset = async () => {
    const { reset_at, number_only } = await httpCall('SignIn.Reset', { installation: installation(), ticket });
    show({
      title: strings.resetBegun,
      description: (number_only ? strings.numberFreeAt : strings.resetAt)(formatDateTime(reset_at!)),
      others: [back()],
    });
  };
  const forgotten = () =>
    show({
      title: strings.forgotten,
      description: first.reclaim ? strings.noResetToTakeBack : strings.forgottenDescription,
      others: [
        recovery && [strings.codeTo(recovery), () => byKnownAddress(show, recovery, use, [back()], ticket)],
        !first.reclaim && [strings.reset, reset],
        back(),
      ],
    });
  const notMine = () =>
    show({
      title: strings.notMyLock,
      description: `${strings.lockDescription}\n\n${strings.takeBackDescription}`,
      others: [[strings.takeBack, () => again({ reclaim: true })], back()],
    });
  show({
    title: strings.enterSecond,
    description: hint && strings.hintIs(hint),
    fields: [[strings.ways.SECOND_PASSWORD, 'password']],
    main: [strings.signIn, (answer) => use({ answer })],
    others: [
      passkey && hasPasskeys() && [strings.usePasskey, async () => use(await byPasskey())],
      [strings.forgotten, forgotten, 'plain'],
      reclaim && [strings.notMyLock, notMine, 'plain'],
      back(),
    ],
  });
}

/**
 * Poll every 2 seconds, but redraw the QR code only on every fifth poll, so that a camera has time to scan
 * it.
 */
const [askEvery, drawEach] = [2000, 5];

/** LinkingCode shows a sign-in QR code and polls until another device approves it. That also links it for encryption. */
function LinkingCode() {
  const link = useSignal('');
  const linkKey = useSignal<LinkKey | undefined>(undefined);
  useEffect(() => {
    let shown = true;
    const wait = async () => {
      if (isEncryptionSupported()) linkKey.value = await createLinkKey().catch(() => undefined); // Settings can link it.
      if (linkKey.value) keepLinkKey(linkKey.value);
      const { challenge } = await httpCall('SignIn.UseLink', { installation: installation() });
      for (let n = 0; shown; n++) {
        const next = await finish({ proof: { challenge } }).catch((error: KithError) => {
          if (error.retryable) return link.value;
          throw error;
        });
        if (n % drawEach === 0 && next) link.value = next;
        await new Promise((resolve) => setTimeout(resolve, askEvery));
      }
    };
    wait().catch((error) => shown && failed(error));
    return () => {
      shown = false;
    };
  }, []);
  if (!link.value) return <div class="qr" />;
  if (!linkKey.value) return <QRCode text={link.value} label={strings.qrCode} />;
  return (
    <>
      <QRCode text={`${link.value}/${linkKey.value.link}`} label={strings.qrCode} />
      <p class="soft">
        {strings.confirmationCode} <b class="confirmation-code">{linkKey.value.code}</b>
      </p>
    </>
  );
}
