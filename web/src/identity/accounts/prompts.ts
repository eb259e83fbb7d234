// Account prompts that open automatically: profile setup after sign-up, device linking by QR code, and
// security warnings about unusual sign-ins, credential changes and account recovery.

import { effect } from '@preact/signals';
import { installation, httpCall, canRefreshToken, sharedStorage } from '../../api/http.ts';
import { call, KithError } from '../../api/socket.ts';
import type { CredentialItem, FormerCredentialItem, UnusualSignIn } from '@kith/sdk/types';
import { closeSheet } from '../../ui/sheet.tsx';
import { navigate, toSettings } from '../../route.ts';
import { formatDateTime, t } from '../../i18n/index.ts';
import { compactNumber } from '../../i18n/digits.ts';
import { add, withReauthentication, stopNewNumber } from './credentials.ts';
import { parseSignInLink, signUpRoute, ownCredentials, reclaimedRoute } from '../../store/credentials.ts';
import { deviceState } from '../../store/encryption.ts';
import { me } from '../../store/state.ts';
import { linkApprovals } from '../../slots/account.ts';
import { fromProvider } from './proofs.ts';
import { showFailure, showStepInSheet } from './step.tsx';
import { showReclaimStatus, cancelReclaimWith, reclaimAccount, reclaimWith, showPendingReclaim } from './reclaim.ts';
import { strings } from './strings.ts';
import { usersMay, limitsKnown } from '../../store/message-limits.ts';

/** The warnings shown since the page loaded. An unanswered warning reappears after a reload. */
const said = new Set<unknown>();
const news = (about: unknown) => about && !said.has(about) && said.add(about);

/**
 * The storage key for the time of the last credential change that the user acknowledged. It is stored
 * locally so that another device cannot dismiss the warning.
 */
const accepted = 'kith-own-changes';

export function showAccountPrompts() {
  const [returned, link] = [fromProvider(), parseSignInLink(location.hash)];
  if (returned?.method === 'SignIn.Finish') reclaimWith({ proof: returned.proof }).catch(showFailure);
  else if (returned?.method === 'Credentials.StopReclaim') cancelReclaimWith(returned.proof).catch(showFailure);
  else if (returned)
    httpCall(returned.method, { proof: returned.proof, installation: installation() }).catch(showFailure);
  else if (link) approve(link.ticket, link.recipient).catch(showFailure);
  else if (location.hash.startsWith(signUpRoute)) askName().catch(showFailure);
  else if (location.hash === reclaimedRoute) {
    location.replace(toSettings('security'));
    /** Any link can open this route, so check that a recovery really happened on this device. */
    if (sharedStorage[reclaimedRoute]) showReclaimStatus().catch(showFailure);
    delete sharedStorage[reclaimedRoute];
  } else
    void call('Credentials.List', {}).then(
      ({ unusual = [], former, anchor, reclaim, reset_at, new_number }) => {
        // Use the fresh response, because cached warnings may already be resolved.
        if (reclaim) {
          // A pending recovery takes priority, because responding to other warnings would not stop it.
          if (!reclaim.here && news(reclaim.at)) showPendingReclaim(reclaim, anchor!);
          return;
        }
        const stranger = unusual.find((u) => news(`${u.entry!.at} ${u.reminder}`));
        if (stranger) warn(stranger);
        else if (former?.warn && sharedStorage[accepted] !== `${former.left_at}` && news(former.left_at))
          warnOfFormer(former, anchor!);
        else if (news(reset_at)) warnOfReset(reset_at!);
        else if (news(new_number?.added_at)) warnOfNumber(new_number!);
      },
      () => {},
    );
}

async function askName() {
  location.replace(`#${location.hash.slice(signUpRoute.length) || '/'}`);
  await limitsKnown;
  if (!usersMay('change_profiles')) return;
  const saveUsername = async (username?: string) => {
    if (username) await call('Profiles.ClaimName', { username: username.replace(/^@/, '') });
    closeSheet();
  };
  const save = async (first_name: string, username?: string) => {
    await call('Profiles.Change', { first_name });
    await saveUsername(username);
  };
  const method = (await call('Credentials.List', {})).credentials?.[0]?.method;
  const own = method === 'PROVIDER' ? await call('People.Get', { user_ids: [me.value] }) : undefined;
  const givenName = own?.people?.[0]?.first_name;
  if (givenName)
    return showStepInSheet({
      title: strings.welcome,
      description: strings.welcomeNamed(givenName),
      fields: [[strings.usernameIfWanted, 'optional']],
      main: [t.continue, saveUsername],
    });
  const named = method === 'PASSWORD'; // Already has a username.
  showStepInSheet({
    title: strings.welcome,
    description: named ? '' : strings.welcomeDescription,
    fields: named
      ? [[strings.yourName, 'text']]
      : [
          [strings.yourName, 'text'],
          [strings.usernameIfWanted, 'optional'],
        ],
    main: [t.continue, save],
  });
}

/** How long a sign-in waits for this device's encryption to start, in ms. After that, it does not link the new device. */
const encryptionTimeout = 20_000;

/** linkApprovalFor returns undefined unless this device can link another for encryption. */
async function linkApprovalFor(recipient: string) {
  let stop = () => {};
  await new Promise<void>((resolve) => {
    setTimeout(resolve, encryptionTimeout);
    stop = effect(() => {
      if (deviceState.value !== 'starting') resolve();
    });
  });
  stop();
  if (deviceState.value !== 'ready') return undefined;
  return linkApprovals.first(recipient);
}

async function approve(link: string, recipient?: string) {
  location.replace(toSettings('devices'));
  const { challenge, device, network, city, nearby } = await httpCall('Credentials.ShowLink', { link });
  const encryption = recipient ? await linkApprovalFor(recipient) : undefined;
  const yes = () => add({ proof: { challenge } }).then(() => encryption?.approve().catch(showFailure));
  // Require typing a random number to prevent clickjacking: another site can open this URL, but cannot
  // read the page.
  const number = String(100 + (crypto.getRandomValues(new Uint32Array(1))[0]! % 900));
  const sure = async (typed: string, code = '') => {
    if (compactNumber(typed) !== number) throw new KithError('invalid', strings.notThatNumber);
    await encryption?.check(code);
    return canRefreshToken() ? yes() : withReauthentication(yes);
  };
  showStepInSheet({
    title: strings.approve,
    description: [
      [device, nearby ? strings.sameNetwork : strings.otherNetwork(city ?? network ?? '')].filter(Boolean).join(' · '),
      encryption ? `${strings.approveDescription} ${strings.approveEncrypted}` : strings.approveDescription,
      encryption ? `${strings.typeNumber(number)} ${strings.typeConfirmationCode}` : strings.typeNumber(number),
    ].join('\n\n'),
    fields: [[strings.theNumber, 'digits'], ...(encryption ? [encryption.field] : [])],
    below: encryption?.below,
    main: [strings.signItIn, sure],
    others: [[t.cancel, closeSheet]],
  });
}

function warn({ device_id, entry = {}, reminder }: UnusualSignIn) {
  const end = async () => {
    await call('Credentials.Recognize', { device_id, stranger: true });
    const { anchor } = ownCredentials.value;
    navigate(toSettings('security'));
    showStepInSheet({
      title: strings.strangerOut,
      description: strings.strangerOutDescription(strings.ways[entry.method as 'MAIL']),
      others: [[t.understood, closeSheet], anchor && [strings.takeBack, () => reclaimAccount(anchor), 'plain']],
    });
  };
  showStepInSheet({
    title: strings.wasItYou,
    description: `${reminder ? strings.reminderDescription : strings.wasItYouDescription}\n\n${[entry.detail, formatDateTime(entry.at!)].filter(Boolean).join(' · ')}`,
    details: [entry.city, entry.network].filter(Boolean).join(' · '),
    main: [strings.notMe, end, 'bad'],
    others: [[strings.itWasMe, () => call('Credentials.Recognize', { device_id }).then(closeSheet)]],
  });
}

function warnOfFormer({ second_password, left_at, until }: FormerCredentialItem, anchor: CredentialItem) {
  const accept = () => {
    sharedStorage[accepted] = `${left_at}`;
    closeSheet();
  };
  showStepInSheet({
    title: strings.wasItYou,
    description: (second_password ? strings.lockWarning : strings.formerWarning)(
      anchor.label!,
      formatDateTime(left_at!),
      formatDateTime(until!),
    ),
    main: [strings.takeBack, () => reclaimAccount(anchor), 'bad'],
    others: [[strings.itWasMe, accept]],
  });
}

const warnOfReset = (at: number) =>
  showStepInSheet({
    title: strings.resetBegun,
    description: strings.resetWarning(formatDateTime(at)),
    main: [strings.stopReset, () => call('Credentials.SetReset', {}).then(closeSheet), 'bad'],
    others: [[strings.itWasMe, closeSheet]],
  });

const warnOfNumber = ({ label, added_at }: CredentialItem) =>
  showStepInSheet({
    title: strings.numberChanges,
    description: strings.numberChangesDescription(label!, formatDateTime(added_at!)),
    main: [strings.stopChange, stopNewNumber, 'bad'],
    others: [[strings.itWasMe, closeSheet]],
  });
