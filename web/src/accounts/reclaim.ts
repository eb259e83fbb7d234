// Taking the account back with its anchor, on a device that is signed in; and stopping somebody else who does.

import { installation, knock, take } from '../api/http.ts';
import { Refused } from '../api/socket.ts';
import type { CredentialItem, FinishSignInRequest, Proof, SecondFactor, ReclaimItem } from '../api/types.gen.ts';
import { closeSheet } from '../ui/sheet.tsx';
import { me } from '../store/state.ts';
import { moment, t } from '../i18n/all.ts';
import { askWays, byKnownAddress, providers, toProvider, type Errand, type Use } from './proofs.ts';
import { inSheet } from './step.tsx';
import { say } from './strings.ts';

export const nameOf = ({ label }: CredentialItem) => label || say.ways.PASSWORD;

export const takeBack = (anchor: CredentialItem) =>
  inSheet({
    title: say.takeBack,
    says: [say.takeBackSays, say.whatStays(nameOf(anchor)), anchor.method !== 'PASSWORD' && say.secureFirst]
      .filter(Boolean)
      .join('\n\n'),
    main: [t.continue, () => prove(anchor, 'SignIn.Finish', (proof) => takeBackWith({ proof })), 'bad'],
    others: [[t.cancel, closeSheet]],
  });

/** takeBackWith signs this device in anew. */
export async function takeBackWith(request: FinishSignInRequest): Promise<void> {
  const { tokens, second_factor } = await knock('SignIn.Finish', {
    ...request,
    reclaim: true,
    user_id: me.value,
    installation: installation(),
    cookie: true,
  }).catch(inWords);
  if (second_factor) return askSecond(second_factor);
  if (!tokens) throw new Refused('invalid', say.dormantSays);
  take(tokens);
  return sayTakenBack();
}

function askSecond({ ticket, hint, recovery }: SecondFactor) {
  const use = (proof: Proof) => takeBackWith({ ticket, proof });
  inSheet({
    title: say.enterSecond,
    says: hint && say.hintIs(hint),
    fields: [[say.ways.SECOND_PASSWORD, 'password']],
    main: [t.continue, (answer) => use({ answer })],
    others: [recovery && [say.codeTo(recovery), () => byKnownAddress(inSheet, recovery, use, [], ticket), 'plain']],
  });
}

/** sayTakenBack says how far this device has got. */
export async function sayTakenBack() {
  const { reclaim, anchor, credentials = [] } = await knock('Credentials.List', {});
  if (reclaim) return waitsForTakeBack(reclaim, anchor!);
  const next = credentials.some((c) => c.method === 'SECOND_PASSWORD') ? say.secondStays : say.addSecond;
  return inSheet({ title: say.takenBack, says: `${say.takenBackSays} ${next}`, others: [[t.understood, closeSheet]] });
}

/** inWords turns the refusals of a take-back into the person's language. Only the server's own words name the anchor. */
export function inWords(no: Refused): never {
  const words =
    no.code === 'conflict' ? say.otherAccount : no.english.startsWith('this is in no account') && say.noAnchor;
  const needs = no.code === 'denied' && /^this needs (.+)/.exec(no.english)?.[1];
  throw needs
    ? new Refused(no.code, say.needs(needs === 'your password' ? say.ways.PASSWORD : needs))
    : words
      ? new Refused(no.code, words)
      : no;
}

/** waitsForTakeBack says what is about to happen. On another device than the one that has asked, it is a warning. */
export function waitsForTakeBack({ at, here }: ReclaimItem, anchor: CredentialItem) {
  if (here)
    return inSheet({
      title: say.takeBackWaits,
      says: say.takeBackWaitsSays(moment(at!)),
      others: [[t.understood, closeSheet]],
    });
  return inSheet({
    title: say.wasItYou,
    says: `${say.takeBackWarning(nameOf(anchor), moment(at!))}\n\n${say.fasterHere}`,
    main: [say.stopTakeBack, () => stopTakeBack(anchor), 'bad'],
    others: [
      [say.takeBackHere, () => takeBack(anchor)],
      [t.close, closeSheet, 'plain'],
    ],
  });
}

export const stopTakeBack = (anchor: CredentialItem) => prove(anchor, 'Credentials.StopReclaim', stopWith);

export const stopWith = (proof: Proof) =>
  knock('Credentials.StopReclaim', { proof, installation: installation() })
    .catch(inWords)
    .then(() =>
      inSheet({ title: say.takeBackStopped, says: say.takeBackStoppedSays, others: [[t.understood, closeSheet]] }),
    );

/** prove asks for a proof of the anchor. With another service it leaves the page, and prompts.ts goes on. */
async function prove({ method, label }: CredentialItem, errand: Errand, use: Use) {
  await askWays();
  if (method === 'PROVIDER') return toProvider(providers().find((p) => p.title === label)?.provider, errand);
  if (method !== 'PASSWORD') return byKnownAddress(inSheet, label!, use);
  return inSheet({
    title: say.enterPassword,
    fields:
      errand === 'SignIn.Finish'
        ? [
            [say.nameToSignIn, 'name'],
            [say.ways.PASSWORD, 'password'],
          ]
        : [[say.ways.PASSWORD, 'password']],
    main: [t.continue, (...typed) => use({ answer: typed.pop(), name: typed.pop() })],
  });
}
