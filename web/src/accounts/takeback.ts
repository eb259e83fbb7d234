// Taking the account back with its anchor, on a device that is signed in; and stopping somebody else who does.

import { installation, knock, take } from '../api/door.ts';
import { Refused } from '../api/link.ts';
import type { CredentialItem, FinishSignInRequest, Proof, TakeBackItem } from '../api/types.gen.ts';
import { closeSheet } from '../look/sheet.tsx';
import { me } from '../store/state.ts';
import { moment, t } from '../text/all.ts';
import { askWays, byKnownAddress, providers, toProvider, type Errand, type Use } from './proofs.ts';
import { inSheet } from './step.tsx';
import { say } from './words.ts';

export const nameOf = ({ label }: CredentialItem) => label || say.ways.PASSWORD;

export const takeBack = (anchor: CredentialItem) => inSheet({
  title: say.takeBack, says: `${say.takeBackSays}\n\n${say.whatStays(nameOf(anchor))}`,
  main: [t.continue, () => prove(anchor, 'SignIn.Finish', (proof) => takeBackWith({ proof })), 'bad'], others: [[t.cancel, closeSheet]],
});

/** takeBackWith signs this device in anew. */
export async function takeBackWith(request: FinishSignInRequest): Promise<void> {
  const { tokens, second_factor } = await knock('SignIn.Finish', { ...request, take_back: true, user_id: me.value, installation: installation(), cookie: true })
    .catch((no: Refused) => { throw no.code === 'conflict' ? new Refused(no.code, say.otherAccount) : no; });
  if (second_factor) {
    return inSheet({ title: say.enterSecond, fields: [[say.ways.SECOND_PASSWORD, 'password']], main: [t.continue, (answer) => takeBackWith({ ticket: second_factor.ticket, proof: { answer } })] });
  }
  if (!tokens) throw new Refused('invalid', say.dormantSays);
  take(tokens);
  const { take_back, anchor } = await knock('Credentials.List', {});
  return take_back ? waitsForTakeBack(take_back, anchor!) : inSheet({ title: say.takenBack, says: say.takenBackSays, others: [[t.understood, closeSheet]] });
}

/** waitsForTakeBack says what is about to happen. On another device than the one that has asked, it is a warning. */
export function waitsForTakeBack({ at, here }: TakeBackItem, anchor: CredentialItem) {
  if (here) return inSheet({ title: say.takeBackWaits, says: say.takeBackWaitsSays(moment(at!)), others: [[t.understood, closeSheet]] });
  return inSheet({
    title: say.wasItYou, says: say.takeBackWarning(nameOf(anchor), moment(at!)),
    main: [say.stopTakeBack, () => stopTakeBack(anchor), 'bad'], others: [[say.itWasMe, closeSheet]],
  });
}

export const stopTakeBack = (anchor: CredentialItem) => prove(anchor, 'Credentials.StopTakeBack', stopWith);

export const stopWith = (proof: Proof) => knock('Credentials.StopTakeBack', { proof, installation: installation() })
  .then(() => inSheet({ title: say.takeBackStopped, says: say.takeBackStoppedSays, others: [[t.understood, closeSheet]] }));

/** prove asks for a proof of the anchor. With another service it leaves the page, and attention.ts goes on. */
async function prove({ way, label }: CredentialItem, errand: Errand, use: Use) {
  await askWays();
  if (way === 'PROVIDER') return toProvider(providers().find((p) => p.title === label)?.provider, errand);
  if (way !== 'PASSWORD') return byKnownAddress(inSheet, label!, use);
  return inSheet({
    title: say.enterPassword, fields: errand === 'SignIn.Finish' ? [[say.nameToSignIn, 'name'], [say.ways.PASSWORD, 'password']] : [[say.ways.PASSWORD, 'password']],
    main: [t.continue, (...typed) => use({ answer: typed.pop(), name: typed.pop() })],
  });
}
