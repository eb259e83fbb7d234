// What asks for the person's attention by itself: their new account, a QR code that they have scanned, an
// unusual sign-in, a reset of their second password, a new number that waits, an anchor that was replaced,
// a new second password, somebody who takes the account back.

import { installation, knock, renews, shelf } from '../api/http.ts';
import { call, Refused } from '../api/socket.ts';
import type { CredentialItem, FormerCredentialItem, UnusualSignIn } from '../api/types.gen.ts';
import { closeSheet } from '../ui/sheet.tsx';
import { go, toSettings } from '../route.ts';
import { moment, t } from '../i18n/all.ts';
import { add, confirmed, stopNewNumber } from './credentials.ts';
import { linkIn, newcomer, own, takenBack } from './state.ts';
import { fromProvider } from './proofs.ts';
import { failed, inSheet } from './step.tsx';
import { sayTakenBack, stopWith, takeBack, takeBackWith, waitsForTakeBack } from './reclaim.ts';
import { say } from './strings.ts';

/** said has the warnings of this visit. One that was closed without an answer comes again at the next. */
const said = new Set<unknown>();
const news = (about: unknown) => about && !said.has(about) && said.add(about);

/** accepted is where this device keeps the time of a change that was the person's own. No other device can answer for it. */
const accepted = 'kith-own-changes';

export function attend() {
  const [returned, link] = [fromProvider(), linkIn(location.hash)];
  if (returned?.method === 'SignIn.Finish') takeBackWith({ proof: returned.proof }).catch(failed);
  else if (returned?.method === 'Credentials.StopReclaim') stopWith(returned.proof).catch(failed);
  else if (returned) knock(returned.method, { proof: returned.proof, installation: installation() }).catch(failed);
  else if (link) approve(link).catch(failed);
  else if (location.hash.startsWith(newcomer)) askName().catch(failed);
  else if (location.hash === takenBack) {
    location.replace(toSettings('security'));
    if (shelf[takenBack]) sayTakenBack().catch(failed); // Otherwise a link has only claimed it.
    delete shelf[takenBack];
  } else
    void call('Credentials.List', {}).then(
      ({ unusual = [], former, anchor, reclaim, reset_at, new_number }) => {
        // What the device has kept may be settled.
        if (reclaim) {
          // To answer any other warning would not stop it.
          if (!reclaim.here && news(reclaim.at)) waitsForTakeBack(reclaim, anchor!);
          return;
        }
        const stranger = unusual.find((u) => news(`${u.entry!.at} ${u.reminder}`));
        if (stranger) warn(stranger);
        else if (former?.warn && shelf[accepted] !== `${former.left_at}` && news(former.left_at))
          warnOfFormer(former, anchor!);
        else if (news(reset_at)) warnOfReset(reset_at!);
        else if (news(new_number?.added_at)) warnOfNumber(new_number!);
      },
      () => {},
    );
}

async function askName() {
  location.replace(`#${location.hash.slice(newcomer.length) || '/'}`);
  const save = async (first_name: string, username?: string) => {
    await call('Profiles.Change', { first_name });
    if (username) await call('Profiles.ClaimName', { username: username.replace(/^@/, '') });
    closeSheet();
  };
  const named = (await call('Credentials.List', {})).credentials?.[0]?.method === 'PASSWORD'; // They have signed up with a username.
  inSheet({
    title: say.welcome,
    says: named ? '' : say.welcomeSays,
    fields: named
      ? [[say.yourName, 'text']]
      : [
          [say.yourName, 'text'],
          [say.usernameIfWanted, 'optional'],
        ],
    main: [t.continue, save],
  });
}

async function approve(link: string) {
  location.replace(toSettings('devices'));
  const { challenge, device, network, city, nearby } = await knock('Credentials.ShowLink', { link });
  const yes = () => add({ proof: { challenge } });
  // Any site can send somebody to this address, and make them click where the button will be. It cannot read this number.
  const number = String(100 + (crypto.getRandomValues(new Uint32Array(1))[0]! % 900));
  const sure = (typed: string) => {
    if (typed !== number) throw new Refused('invalid', say.notThatNumber);
    return renews() ? yes() : confirmed(yes);
  };
  inSheet({
    title: say.approve,
    says: `${[device, nearby ? say.sameNetwork : say.otherNetwork(city ?? network ?? '')].filter(Boolean).join(' · ')}\n\n${say.approveSays}\n\n${say.typeNumber(number)}`,
    fields: [[say.theNumber, 'digits']],
    main: [say.signItIn, sure],
    others: [[t.cancel, closeSheet]],
  });
}

function warn({ device_id, entry = {}, reminder }: UnusualSignIn) {
  const end = async () => {
    await call('Credentials.Recognize', { device_id, stranger: true });
    const { anchor } = own.value;
    go(toSettings('security'));
    inSheet({
      title: say.strangerOut,
      says: say.strangerOutSays(say.ways[entry.method as 'MAIL']),
      others: [[t.understood, closeSheet], anchor && [say.takeBack, () => takeBack(anchor), 'plain']],
    });
  };
  inSheet({
    title: say.wasItYou,
    says: `${reminder ? say.reminderSays : say.wasItYouSays}\n\n${[entry.detail, entry.city ?? entry.network, moment(entry.at!)].filter(Boolean).join(' · ')}`,
    main: [say.notMe, end, 'bad'],
    others: [[say.itWasMe, () => call('Credentials.Recognize', { device_id }).then(closeSheet)]],
  });
}

function warnOfFormer({ second_password, left_at, until }: FormerCredentialItem, anchor: CredentialItem) {
  const accept = () => {
    shelf[accepted] = `${left_at}`;
    closeSheet();
  };
  inSheet({
    title: say.wasItYou,
    says: (second_password ? say.lockWarning : say.formerWarning)(anchor.label!, moment(left_at!), moment(until!)),
    main: [say.takeBack, () => takeBack(anchor), 'bad'],
    others: [[say.itWasMe, accept]],
  });
}

const warnOfReset = (at: number) =>
  inSheet({
    title: say.resetBegun,
    says: say.resetWarning(moment(at)),
    main: [say.stopReset, () => call('Credentials.SetReset', {}).then(closeSheet), 'bad'],
    others: [[say.itWasMe, closeSheet]],
  });

const warnOfNumber = ({ label, added_at }: CredentialItem) =>
  inSheet({
    title: say.numberChanges,
    says: say.numberChangesSays(label!, moment(added_at!)),
    main: [say.stopChange, stopNewNumber, 'bad'],
    others: [[say.itWasMe, closeSheet]],
  });
