import { useEffect, useState } from 'react';
import { useSettings } from '../context.js';
import { Label, TextButton } from '../controls.js';
import { copyAction } from '../copy.js';
import { Code, Page, PrimaryButton, type PageProps } from './page.js';
import { useCommand, useDeviceState, useEncryption } from './state.js';
import { UnlockView } from './unlock-view.js';

/** RecoveryKeyView shows the recovery key, and records that the user has saved it. A locked device shows UnlockView. */
export function RecoveryKeyView({ onBack, onDone }: PageProps) {
  const { strings } = useSettings();
  const encryption = useEncryption();
  const device = useDeviceState();
  const { run, isBusy, error } = useCommand();
  const [key, setKey] = useState<string>();

  useEffect(() => {
    setKey(undefined);
    if (device === 'ready') run(() => encryption.recoveryKey().then(setKey));
  }, [encryption, device, run]);

  if (device === 'locked') return <UnlockView onBack={onBack} />;
  const copy = key && copyAction(key, strings, (copying) => run(() => copying));
  const confirm = () => run(() => encryption.markRecoveryKeySaved().then(onDone));
  const actions = (
    <>
      <PrimaryButton label={strings.keySaved} disabled={!key || isBusy} onPress={confirm} />
      {copy ? <TextButton {...copy} /> : null}
    </>
  );
  return (
    <Page title={strings.recoveryKey} onBack={onBack} error={error} actions={actions}>
      <Label>{strings.keepKey}</Label>
      {key && <Code>{key}</Code>}
      {device !== 'ready' && <Label small>{strings.deviceStates[device]}</Label>}
    </Page>
  );
}
