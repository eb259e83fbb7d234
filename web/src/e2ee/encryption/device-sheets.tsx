// The sheets for the recovery key, for linking a device, and for resetting the identity.

import { confirmationCode } from '@kith/sdk/encryption/link';
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { showStepInSheet } from '../../identity/accounts/step.tsx';
import { KithError } from '../../api/socket.ts';
import { Copy } from '../../ui/copy.tsx';
import { t } from '../../i18n/index.ts';
import { compactNumber } from '../../i18n/digits.ts';
import { QRCode } from '../../ui/qr-code.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { deviceState, engine } from '../../store/encryption.ts';
import { strings } from './strings.ts';
import { markKeySaved } from './vault.ts';

export async function showRecoveryKey() {
  const key = await engine.recoveryKey();
  showStepInSheet({
    title: strings.recoveryKey,
    description: strings.keepKey,
    shows: (
      <div class="recovery-key">
        <code class="link">{key}</code>
        <Copy text={key} />
      </div>
    ),
    main: [strings.keySaved, () => markKeySaved().then(closeSheet)],
  });
}

export const askRecoveryKey = () =>
  showStepInSheet({
    title: strings.enterKey,
    description: strings.enterKeyDescription,
    fields: [[strings.recoveryKey, 'secret']],
    main: [strings.link, (key) => engine.unlock(key.replace(/\s/g, '').toUpperCase()).then(closeSheet)],
  });

export const confirmReset = () =>
  showStepInSheet({
    title: strings.reset,
    description: strings.resetDescription,
    main: [strings.resetAction, () => engine.resetIdentity().then(showRecoveryKey), 'bad'],
    others: [[t.cancel, closeSheet]],
  });

export const showLinkCode = () => openSheet(LinkCodeSheet);

function LinkCodeSheet() {
  const state = useSignal<{ url?: string; code?: string; problem?: string }>({});
  useEffect(() => {
    const request = async () => {
      const recipient = await engine.requestLink();
      const url = `${location.origin}${location.pathname}#/link/${recipient}`;
      state.value = { url, code: await confirmationCode(recipient) };
    };
    request().catch((error: Error) => {
      state.value = { problem: error.message || strings.failed };
    });
  }, []);
  useEffect(() => {
    if (deviceState.value === 'ready') closeSheet();
  }, [deviceState.value]);
  const { url, code, problem } = state.value;
  return (
    <Sheet title={strings.linkDevice}>
      {url ? (
        <div class="key-sheet scroll" tabIndex={0}>
          <p class="soft">{strings.scanDescription}</p>
          <QRCode text={url} label={strings.linkCode} />
          <p class="small link">{url}</p>
          <Copy text={url} />
          <p class="soft">
            {strings.confirmationCode} <b class="confirmation-code">{code}</b>
          </p>
        </div>
      ) : (
        <p class="pad soft" role="status">
          {problem ?? t.loading}
        </p>
      )}
    </Sheet>
  );
}

/** approveDevice asks whether to give the recovery key to the device that shows `recipient`. */
export function approveDevice(recipient: string) {
  const tell = (description: string) =>
    showStepInSheet({ title: strings.link, description, main: [t.understood, closeSheet] });
  const approve = async (typed: string) => {
    if (compactNumber(typed) !== (await confirmationCode(recipient))) throw new KithError('invalid', strings.wrongCode);
    await engine.approveLink(recipient);
    tell(strings.approved);
  };
  if (deviceState.value !== 'ready') return tell(strings.cannotApprove);
  showStepInSheet({
    title: strings.approve,
    description: `${strings.approveDescription}\n\n${strings.typeCode}`,
    fields: [[strings.confirmationCode, 'digits']],
    main: [strings.link, approve],
    others: [[t.cancel, closeSheet]],
  });
}
