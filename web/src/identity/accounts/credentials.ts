// Flows for adding and removing sign-in methods. Each change may require reauthentication.

import { installation, httpCall } from '../../api/http.ts';
import type { AddCredentialRequest, CredentialItem, Proof } from '@kith/sdk/types';
import { closeSheet } from '../../ui/sheet.tsx';
import { me, ownName, person } from '../../store/state.ts';
import { formatDateTime, t } from '../../i18n/index.ts';
import { ownCredentials } from '../../store/credentials.ts';
import {
  fetchSignInMethods,
  byCode,
  byKnownAddress,
  byPasskey,
  hasPasskeys,
  newPasskey,
  requireKind,
  providers,
  toProvider,
  signInMethods,
} from './proofs.ts';
import { showFailure, showStepInSheet, type Button } from './step.tsx';
import { reclaimAccount, showPendingReclaim } from './reclaim.ts';
import { strings } from './strings.ts';

export type SignInMethod = keyof typeof strings.ways;

export const add = (request: AddCredentialRequest) =>
  httpCall('Credentials.Add', { ...request, installation: installation() }).then(closeSheet);

/**
 * withReauthentication calls `then`, first asking the user to confirm their identity if needed. If the
 * device is not trusted yet or an account recovery is pending, it shows an explanation instead.
 */
export const withReauthentication = (then: () => unknown) =>
  void Promise.all([httpCall('Credentials.List', {}), signInMethods.value ?? fetchSignInMethods()])
    .then(([{ confirmed: may, trusted_at, credentials = [], anchor, reclaim }]) => {
      if (reclaim) return showPendingReclaim(reclaim, anchor!);
      if (trusted_at)
        return showStepInSheet({
          title: strings.newHere,
          description: strings.newHereDescription(formatDateTime(trusted_at)),
          others: [[t.understood, closeSheet], anchor && [strings.stolen, () => reclaimAccount(anchor), 'plain']],
        });
      // An email address, phone number or linked account can confirm identity only if the anchor is also
      // one of these.
      const usable = credentials.filter((c) => isName(anchor) || !isName(c));
      return may ? then() : confirm(usable, then, usable.length < credentials.length);
    })
    .catch(showFailure);

function confirm(all: CredentialItem[], then: () => unknown, codesLater: boolean) {
  const has = (method: SignInMethod) => all.find((c) => c.method === method);
  const use = (proof: Proof) =>
    httpCall('Credentials.Confirm', { proof, installation: installation() }).then(() => then());
  const second = has('SECOND_PASSWORD');
  const password = second ?? has('PASSWORD');
  const addresses = second ? [has('RECOVERY_MAIL')] : [has('MAIL'), has('PHONE')];
  const linked = second
    ? []
    : providers().filter((p) => all.some((c) => c.method === 'PROVIDER' && c.label === p.title));
  const reset = () =>
    showStepInSheet({
      title: strings.forgotten,
      description: strings.forgottenDescription,
      main: [
        strings.reset,
        () => {
          closeSheet();
          return httpCall('Credentials.SetReset', { wanted: true }).catch(showFailure);
        },
      ],
    });
  showStepInSheet({
    title: strings.confirm,
    description:
      codesLater && !second ? `${strings.confirmDescription} ${strings.codesLater}` : strings.confirmDescription,
    fields: password && [[strings.ways[password.method as SignInMethod], 'password']],
    main: password && [t.continue, (answer) => use({ answer })],
    others: [
      has('PASSKEY') && hasPasskeys() && [strings.usePasskey, async () => use(await byPasskey())],
      ...addresses.map(
        (c): Button | undefined =>
          c && [strings.codeTo(c.label!), () => byKnownAddress(showStepInSheet, c.label!, use)],
      ),
      ...linked.map(
        (p): Button => [strings.continueWith(p.title!), () => toProvider(p.provider, 'Credentials.Confirm')],
      ),
      second && [strings.forgotten, reset, 'plain'],
    ],
  });
}

const isName = (c?: CredentialItem) => ['MAIL', 'PHONE', 'PROVIDER'].includes(c?.method ?? '');
const leavesWayBack = (c?: CredentialItem) => isName(c) && c!.id === ownCredentials.value.anchor?.id;
const addressDescription = (method: SignInMethod) =>
  leavesWayBack(ownCredentials.value.credentials?.find((c) => c.method === method))
    ? `${strings.addressDescription}\n\n${strings.wayBackDescription}`
    : strings.addressDescription;

/** setCredential prompts the user to add or replace a credential of the given type. */
export async function setCredential(method: SignInMethod) {
  const title = strings.ways[method];
  const second = method === 'SECOND_PASSWORD';
  if (method === 'PASSKEY') {
    const { model, os } = installation();
    return add({ proof: await newPasskey(ownName(person(me.value))), label: os ? t.modelOn(model!, os) : model });
  }
  if (method === 'PASSWORD' || second) {
    return showStepInSheet({
      title,
      description: strings.passwordDescription,
      fields: second
        ? [
            [strings.newPassword, 'newPassword'],
            [strings.hint, 'optional'],
          ]
        : [[strings.newPassword, 'newPassword']],
      main: [
        strings.save,
        (password, hint) =>
          httpCall('Credentials.SetPassword', { password, second, hint }).then(second ? closeSheet : offerSignOut),
      ],
    });
  }
  return showStepInSheet({
    title,
    description: addressDescription(method),
    fields: [[title, 'MAIL']],
    main: [
      strings.sendCode,
      (to) =>
        byCode(showStepInSheet, requireKind('MAIL', to), (proof) =>
          add({ proof, recovery: method === 'RECOVERY_MAIL' }),
        ),
    ],
  });
}

/**
 * changeNumber verifies the old phone number, then the new one. If the old number is lost, the change is
 * delayed.
 */
export const changeNumber = () =>
  void httpCall('Credentials.List', {})
    .then(({ credentials = [], number_confirmed, trusted_at }) => {
      const old = credentials.find((c) => c.method === 'PHONE');
      const title = old ? strings.newNumber : strings.ways.PHONE;
      const askNew = (number_lost?: boolean) =>
        showStepInSheet({
          title,
          description: number_lost ? strings.numberLostDescription : addressDescription('PHONE'),
          fields: [[title, 'PHONE']],
          main: [
            strings.sendCode,
            (to) =>
              byCode(showStepInSheet, requireKind('PHONE', to), (proof) => add({ proof, number_lost }), [], {
                existing_account: false,
              }),
          ],
        });
      const onward = () => withReauthentication(askNew);
      if (!old || number_confirmed || trusted_at) return onward();
      const lost: Button = [
        strings.numberLost,
        () => (credentials.length > 1 ? withReauthentication(() => askNew(true)) : askNew(true)),
        'plain',
      ];
      return showStepInSheet({
        title: strings.oldNumber,
        description: `${strings.oldNumberDescription(old.label!)} ${strings.typeItWhole}`,
        fields: [[strings.oldNumber, 'PHONE']],
        others: [lost],
        main: [
          strings.sendCode,
          (to) =>
            byCode(
              showStepInSheet,
              requireKind('PHONE', to),
              (proof) =>
                httpCall('Credentials.Confirm', { proof, number: true, installation: installation() }).then(onward),
              [lost],
            ),
        ],
      });
    })
    .catch(showFailure);

export const stopNewNumber = () => httpCall('Credentials.StopNewNumber', {}).then(closeSheet);

/**
 * offerSignOut offers to sign out other devices after a password change, in case the old password was
 * compromised.
 */
async function offerSignOut() {
  const { devices = [] } = await httpCall('Devices.List', {});
  if (devices.length < 2) return closeSheet();
  return showStepInSheet({
    title: strings.passwordSaved,
    description: strings.othersStay,
    main: [t.signOutOthers, () => httpCall('Devices.SignOut', { all_others: true }).then(closeSheet), 'bad'],
    others: [[t.close, closeSheet]],
  });
}

export const remove = ({ id, method, label }: CredentialItem) =>
  showStepInSheet({
    title: strings.removeIt,
    description:
      [strings.ways[method as SignInMethod], label].filter(Boolean).join(': ') +
      (leavesWayBack({ id, method }) ? `\n\n${strings.wayBackDescription}` : ''),
    main: [strings.remove, () => httpCall('Credentials.Remove', { id }).then(closeSheet), 'bad'],
    others: [[t.cancel, closeSheet]],
  });
