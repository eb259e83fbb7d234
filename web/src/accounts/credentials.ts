// Adding and removing ways to sign in. Each change may first ask the person to confirm who they are.

import { installation, knock } from '../api/http.ts';
import type { AddCredentialRequest, CredentialItem, Proof } from '../api/types.gen.ts';
import { closeSheet } from '../ui/sheet.tsx';
import { me, ownName, person } from '../store/state.ts';
import { moment, t } from '../i18n/all.ts';
import { own } from './state.ts';
import {
  askWays,
  byCode,
  byKnownAddress,
  byPasskey,
  hasPasskeys,
  newPasskey,
  only,
  providers,
  toProvider,
  ways,
} from './proofs.ts';
import { failed, inSheet, type Button } from './step.tsx';
import { takeBack, waitsForTakeBack } from './reclaim.ts';
import { say } from './strings.ts';

export type Way = keyof typeof say.ways;

export const add = (request: AddCredentialRequest) =>
  knock('Credentials.Add', { ...request, installation: installation() }).then(closeSheet);

/** confirmed does something as soon as this device may. */
export const confirmed = (then: () => unknown) =>
  void Promise.all([knock('Credentials.List', {}), ways.value ?? askWays()])
    .then(([{ confirmed: may, trusted_at, credentials = [], anchor, reclaim }]) => {
      if (reclaim) return waitsForTakeBack(reclaim, anchor!);
      if (trusted_at)
        return inSheet({
          title: say.newHere,
          says: say.newHereSays(moment(trusted_at)),
          others: [[t.understood, closeSheet], anchor && [say.stolen, () => takeBack(anchor), 'plain']],
        });
      // While no name is the anchor, a code confirms nothing.
      const usable = credentials.filter((c) => isName(anchor) || !isName(c));
      return may ? then() : confirm(usable, then, usable.length < credentials.length);
    })
    .catch(failed);

function confirm(all: CredentialItem[], then: () => unknown, codesLater: boolean) {
  const has = (method: Way) => all.find((c) => c.method === method);
  const use = (proof: Proof) => knock('Credentials.Confirm', { proof, installation: installation() }).then(then);
  const second = has('SECOND_PASSWORD');
  const password = second ?? has('PASSWORD');
  const addresses = second ? [has('RECOVERY_MAIL')] : [has('MAIL'), has('PHONE')];
  const linked = second
    ? []
    : providers().filter((p) => all.some((c) => c.method === 'PROVIDER' && c.label === p.title));
  const reset = () =>
    inSheet({
      title: say.forgotten,
      says: say.forgottenSays,
      main: [
        say.reset,
        () => {
          closeSheet();
          return knock('Credentials.SetReset', { wanted: true }).catch(failed);
        },
      ],
    });
  inSheet({
    title: say.confirm,
    says: codesLater && !second ? `${say.confirmSays} ${say.codesLater}` : say.confirmSays,
    fields: password && [[say.ways[password.method as Way], 'password']],
    main: password && [t.continue, (answer) => use({ answer })],
    others: [
      has('PASSKEY') && hasPasskeys() && [say.usePasskey, async () => use(await byPasskey())],
      ...addresses.map(
        (c): Button | undefined => c && [say.codeTo(c.label!), () => byKnownAddress(inSheet, c.label!, use)],
      ),
      ...linked.map((p): Button => [say.continueWith(p.title!), () => toProvider(p.provider, 'Credentials.Confirm')]),
      second && [say.forgotten, reset, 'plain'],
    ],
  });
}

const isName = (c?: CredentialItem) => ['MAIL', 'PHONE', 'PROVIDER'].includes(c?.method ?? '');
const leavesWayBack = (c?: CredentialItem) => isName(c) && c!.id === own.value.anchor?.id;
const addressSays = (method: Way) =>
  leavesWayBack(own.value.credentials?.find((c) => c.method === method))
    ? `${say.addressSays}\n\n${say.wayBackSays}`
    : say.addressSays;

/** set asks for a new credential of a kind. */
export async function set(method: Way) {
  const title = say.ways[method];
  const second = method === 'SECOND_PASSWORD';
  if (method === 'PASSKEY') {
    const { model, os } = installation();
    return add({ proof: await newPasskey(ownName(person(me.value))), label: os ? t.modelOn(model!, os) : model });
  }
  if (method === 'PASSWORD' || second) {
    return inSheet({
      title,
      says: say.passwordSays,
      fields: second
        ? [
            [say.newPassword, 'newPassword'],
            [say.hint, 'optional'],
          ]
        : [[say.newPassword, 'newPassword']],
      main: [
        say.save,
        (password, hint) =>
          knock('Credentials.SetPassword', { password, second, hint }).then(second ? closeSheet : offerSignOut),
      ],
    });
  }
  return inSheet({
    title,
    says: addressSays(method),
    fields: [[title, 'MAIL']],
    main: [
      say.sendCode,
      (to) => byCode(inSheet, only('MAIL', to), (proof) => add({ proof, recovery: method === 'RECOVERY_MAIL' })),
    ],
  });
}

/** changeNumber asks for a code to the old number before that to the new one. Whoever has lost the old one has to wait. */
export const changeNumber = () =>
  void knock('Credentials.List', {})
    .then(({ credentials = [], number_confirmed, trusted_at }) => {
      const old = credentials.find((c) => c.method === 'PHONE');
      const title = old ? say.newNumber : say.ways.PHONE;
      const askNew = (number_lost?: boolean) =>
        inSheet({
          title,
          says: number_lost ? say.numberLostSays : addressSays('PHONE'),
          fields: [[title, 'PHONE']],
          main: [say.sendCode, (to) => byCode(inSheet, only('PHONE', to), (proof) => add({ proof, number_lost }))],
        });
      const onward = () => confirmed(askNew);
      if (!old || number_confirmed || trusted_at) return onward();
      const lost: Button = [
        say.numberLost,
        () => (credentials.length > 1 ? confirmed(() => askNew(true)) : askNew(true)),
        'plain',
      ];
      return inSheet({
        title: say.oldNumber,
        says: `${say.oldNumberSays(old.label!)} ${say.typeItWhole}`,
        fields: [[say.oldNumber, 'PHONE']],
        others: [lost],
        main: [
          say.sendCode,
          (to) =>
            byCode(
              inSheet,
              only('PHONE', to),
              (proof) =>
                knock('Credentials.Confirm', { proof, number: true, installation: installation() }).then(onward),
              [lost],
            ),
        ],
      });
    })
    .catch(failed);

export const stopNewNumber = () => knock('Credentials.StopNewNumber', {}).then(closeSheet);

/** offerSignOut follows a new password, which people often set because somebody else knows the old one. */
async function offerSignOut() {
  const { devices = [] } = await knock('Devices.List', {});
  if (devices.length < 2) return closeSheet();
  return inSheet({
    title: say.passwordSaved,
    says: say.othersStay,
    main: [t.signOutOthers, () => knock('Devices.SignOut', { all_others: true }).then(closeSheet), 'bad'],
    others: [[t.close, closeSheet]],
  });
}

export const remove = ({ id, method, label }: CredentialItem) =>
  inSheet({
    title: say.removeIt,
    says:
      [say.ways[method as Way], label].filter(Boolean).join(': ') +
      (leavesWayBack({ id, method }) ? `\n\n${say.wayBackSays}` : ''),
    main: [say.remove, () => knock('Credentials.Remove', { id }).then(closeSheet), 'bad'],
    others: [[t.cancel, closeSheet]],
  });
