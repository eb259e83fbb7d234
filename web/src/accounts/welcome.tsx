// The first visit: one field and one button. Whoever has no account yet gets one on the same way.

import { signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { encode } from 'uqr';
import { installation, knock, shelf, take } from '../api/http.ts';
import type { Refused } from '../api/socket.ts';
import { forget, keep, random, type Session } from '../api/session.ts';
import type { FinishSignInRequest, Proof, SecondFactor } from '../api/types.gen.ts';
import { list, moment, t } from '../i18n/all.ts';
import { newcomer, takenBack } from './state.ts';
import { byCode, byKnownAddress, byPasskey, fromProvider, hasPasskeys, providers, toProvider, ways } from './proofs.ts';
import { Form, why, type Button, type Step } from './step.tsx';
import { inWords } from './reclaim.ts';
import { say } from './strings.ts';

/** now is the step after the first one. */
const now = signal<Step | undefined>(undefined);
const show = (step?: Step) => {
  now.value = step;
};
const back = (): Button => [say.back, () => show(), 'plain'];
const failed = (no: unknown) => show({ title: say.notSignedIn, says: why(no), others: [back()] });

const signedIn = signal<Session | undefined>(undefined);

export function Welcome({ title, says, enter }: { title: string; says: string; enter: (who: Session) => void }) {
  useEffect(() => {
    const returned = fromProvider();
    if (returned?.method === 'SignIn.Finish')
      finish({ ...returned.choice, proof: returned.proof }, returned.provider).catch(failed);
    return signedIn.subscribe((who) => {
      if (!who) return;
      signedIn.value = now.value = undefined;
      enter(who);
    });
  }, []);
  const step = now.value ?? first(title, says);
  return (
    <>
      <h1>{step.title}</h1>
      <Form key={now.value} step={step} />
    </>
  );
}

function first(title: string, says: string): Step {
  const { mail, sms, password_sign_up } = ways.value!;
  return {
    title,
    says: says || (mail || sms ? say.signInOrUp : ''),
    fields: [[names(), 'name']],
    main: [t.continue, (name) => onward(name, {})],
    others: [
      hasPasskeys() && [say.usePasskey, async () => finish({ proof: await byPasskey() })],
      ...services({}),
      [
        say.useOtherDevice,
        () => show({ title: say.scan, says: say.scanSays, shows: <Code />, others: [back()] }),
        'plain',
      ],
      (mail || sms) && [say.usePassword, (name) => password(name, {}), 'plain'],
      password_sign_up && [say.signUpByName, signUp, 'plain'],
      [say.stolen, takeBack, 'plain'],
    ],
  };
}

function takeBack() {
  const choice = { reclaim: true };
  show({
    title: say.takeBack,
    says: `${say.useOldest} ${say.secureFirst}\n\n${say.takeBackSays}`,
    fields: [[names(), 'name']],
    main: [t.continue, (name) => onward(name, choice), 'bad'],
    others: [...services(choice), back()],
  });
}

function onward(name: string, choice: FinishSignInRequest) {
  if ((signedIn.value = keep(name))) return undefined; // It is a sign-in link.
  const coded = /.@/.test(name) ? ways.value!.mail : /^\+|^([ ().-]*\d){7,15}$/.test(name) && ways.value!.sms; // A username may begin with a digit.
  return coded ? byCode(show, name, (proof) => finish({ ...choice, proof }), [back()]) : password(name, choice);
}

const services = (choice: FinishSignInRequest) =>
  providers().map(
    (p): Button => [
      say.continueWith(p.title!),
      () => {
        forget();
        return toProvider(p.provider, 'SignIn.Finish', choice);
      },
    ],
  );

function names() {
  const all = list(
    [ways.value!.mail && say.mail, ways.value!.sms && say.phone, say.username].filter(Boolean) as string[],
    'disjunction',
  );
  return all.charAt(0).toUpperCase() + all.slice(1);
}

const password = (known: string, choice: FinishSignInRequest) =>
  show({
    title: say.enterPassword,
    says: known,
    fields: known
      ? [[say.ways.PASSWORD, 'password']]
      : [
          [names(), 'name'],
          [say.ways.PASSWORD, 'password'],
        ],
    main: [say.signIn, (...typed) => finish({ ...choice, proof: { name: known || typed[0], answer: typed.at(-1) } })],
    others: [back()],
  });

function signUp() {
  const request_id = random();
  show({
    title: say.newAccount,
    says: say.newAccountSays,
    fields: [
      [say.chooseUsername, 'name'],
      [say.ways.PASSWORD, 'newPassword'],
    ],
    main: [say.signUp, (name, answer) => finish({ proof: { name, answer }, sign_up: true, request_id })],
    others: [back()],
  });
}

/** finish shows whatever the server wants next. It returns a link if that is the approval of another device. */
async function finish(request: FinishSignInRequest, provider?: string): Promise<string | undefined> {
  // The answer of another service works only once, so it is asked again.
  const again = (choice: FinishSignInRequest) =>
    provider
      ? toProvider(provider, 'SignIn.Finish', { ignore_former: request.ignore_former, ...choice })
      : finish({ ...request, ...choice });
  const { tokens, created, second_factor, dormant, former, link } = await knock('SignIn.Finish', {
    ...request,
    installation: installation(),
    cookie: true,
  }).catch((no: Refused) => {
    if (request.reclaim) inWords(no);
    throw no;
  });
  if (tokens && request.reclaim) location.replace((shelf[takenBack] = takenBack));
  if (created) location.replace(newcomer + (/^#\/(c|people)\//.test(location.hash) ? location.hash.slice(1) : ''));
  if (tokens) signedIn.value = take(tokens);
  else if (former) {
    const { accounts = [], other_account } = former;
    const several = accounts.length > 1;
    const each = accounts.map(
      ({ added_at }): Button => [
        several ? say.takeBackAccount(moment(added_at!)) : say.takeBack,
        () => again({ reclaim: true, added_at }),
      ],
    );
    show({
      title: say.wasItYou,
      says: `${[say.formerSays(moment(accounts[0]!.left_at!)), several && say.formerSeveral, other_account && say.formerTaken].filter(Boolean).join(' ')}\n\n${say.takeBackSays}`,
      others: [
        ...each,
        [other_account ? say.toOtherAccount : say.numberIsNew, () => again({ ignore_former: true })],
        back(),
      ],
    });
  } else if (dormant) {
    show({
      title: say.dormant,
      says: say.dormantSays,
      others: [
        [say.accountIsMine, () => (second_factor ? second(second_factor, request, again) : show())],
        [say.numberIsNew, () => finish({ ...request, sign_up: true })],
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
    const { reset_at, number_only } = await knock('SignIn.Reset', { installation: installation(), ticket });
    show({
      title: say.resetBegun,
      says: (number_only ? say.numberFreeAt : say.resetAt)(moment(reset_at!)),
      others: [back()],
    });
  };
  const forgotten = () =>
    show({
      title: say.forgotten,
      says: first.reclaim ? say.noResetToTakeBack : say.forgottenSays,
      others: [
        recovery && [say.codeTo(recovery), () => byKnownAddress(show, recovery, use, [back()], ticket)],
        !first.reclaim && [say.reset, reset],
        back(),
      ],
    });
  const notMine = () =>
    show({
      title: say.notMyLock,
      says: `${say.lockSays}\n\n${say.takeBackSays}`,
      others: [[say.takeBack, () => again({ reclaim: true })], back()],
    });
  show({
    title: say.enterSecond,
    says: hint && say.hintIs(hint),
    fields: [[say.ways.SECOND_PASSWORD, 'password']],
    main: [say.signIn, (answer) => use({ answer })],
    others: [
      passkey && hasPasskeys() && [say.usePasskey, async () => use(await byPasskey())],
      [say.forgotten, forgotten, 'plain'],
      reclaim && [say.notMyLock, notMine, 'plain'],
      back(),
    ],
  });
}

/** The server is asked every two seconds. A camera needs a picture that stands still, so only each fifth link is drawn. */
const [askEvery, drawEach] = [2000, 5];

/** Code is a QR code, until another device has approved it. */
function Code() {
  const link = useSignal('');
  useEffect(() => {
    let shown = true;
    const wait = async () => {
      const { challenge } = await knock('SignIn.UseLink', { installation: installation() });
      for (let n = 0; shown; n++) {
        const next = await finish({ proof: { challenge } }).catch((no: Refused) => {
          if (no.passing) return link.value;
          throw no;
        });
        if (n % drawEach === 0 && next) link.value = next;
        await new Promise((resolve) => setTimeout(resolve, askEvery));
      }
    };
    wait().catch((no) => shown && failed(no));
    return () => {
      shown = false;
    };
  }, []);
  if (!link.value) return <div class="qr" />;
  const { data, size } = encode(link.value, { border: 4 });
  const dots = data.flatMap((row, y) => row.map((dark, x) => (dark ? `M${x} ${y}h1v1h-1z` : ''))).join('');
  return (
    <svg class="qr" viewBox={`0 0 ${size} ${size}`} role="img" aria-label={say.qrCode}>
      <path d={dots} />
    </svg>
  );
}
