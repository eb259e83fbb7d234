import type { KithError } from '@kith/sdk';
import { useState } from 'react';
import { TextInput } from 'react-native';
import { useSettings } from '../context.js';
import { Label, Sheet, TextButton, type Menu } from '../controls.js';
import { codeStyle, Page, PrimaryButton, type PageProps } from './page.js';
import { useCommand, useEncryption, useReportError } from './state.js';

/** UnlockView links a locked device with the recovery key, and restores the backup. It can also reset the user's keys. */
export function UnlockView({ onBack, onDone }: PageProps) {
  const { theme, strings } = useSettings();
  const encryption = useEncryption();
  const reportError = useReportError();
  const { run, isBusy, error } = useCommand();
  const [key, setKey] = useState('');
  const [menu, setMenu] = useState<Menu>();
  const canUnlock = key.trim() !== '' && !isBusy;

  async function unlock() {
    await encryption.unlock(key.replace(/\s/g, '').toUpperCase());
    encryption.restoreBackup().catch((failure: KithError) => failure.code === 'not_found' || reportError(failure));
    onDone?.();
  }

  const reset = () => run(() => encryption.resetIdentity().then(onDone));
  const askToReset = () =>
    setMenu({
      title: strings.resetQuestion,
      content: <Label style={{ paddingHorizontal: 16, paddingBottom: 8 }}>{strings.resetDescription}</Label>,
      actions: [{ label: strings.reset, destructive: true, onPress: reset }],
    });
  const actions = (
    <>
      <PrimaryButton label={strings.unlock} disabled={!canUnlock} onPress={() => run(unlock)} />
      <TextButton label={strings.lostKey} onPress={askToReset} />
    </>
  );
  return (
    <Page title={strings.linkDevice} onBack={onBack} error={error} actions={actions}>
      <Label>{strings.enterKey}</Label>
      <TextInput
        aria-label={strings.recoveryKey}
        placeholder="AGE-SECRET-KEY-…"
        placeholderTextColor={theme.secondaryText}
        value={key}
        onChangeText={setKey}
        onSubmitEditing={() => canUnlock && run(unlock)}
        autoCapitalize="characters"
        autoComplete="off"
        autoCorrect={false}
        spellCheck={false}
        style={[codeStyle, { backgroundColor: theme.fill, color: theme.text, fontSize: theme.fontSize }]}
      />
      <Sheet menu={menu} setMenu={setMenu} />
    </Page>
  );
}
