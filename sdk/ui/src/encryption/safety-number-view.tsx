import type { Safety } from '@kith/sdk/encryption';
import { useStatus } from '@kith/sdk/react';
import { useCallback, useEffect, useState } from 'react';
import { useSettings } from '../context.js';
import { Label, styles as common, TextButton } from '../controls.js';
import { useAuthorName } from '../format.js';
import { Code, Page, PrimaryButton, type PageProps } from './page.js';
import { useCommand, useEncryption } from './state.js';

export interface SafetyNumberViewProps extends PageProps {
  userId: string;
}

/** formatNumber returns three lines of four groups of five digits. */
const formatNumber = (number: string) =>
  (number.match(/\d{1,20}/g) ?? []).map((line) => line.match(/\d{1,5}/g)!.join(' ')).join('\n');

/** SafetyNumberView shows the safety number with a user. The user can accept a changed identity, and verify it. */
export function SafetyNumberView({ userId, onBack, onDone }: SafetyNumberViewProps) {
  const { theme, strings } = useSettings();
  const encryption = useEncryption();
  const name = useAuthorName({ sender: userId });
  const isOnline = useStatus() === 'online';
  const { run, isBusy, error } = useCommand();
  const [loaded, setLoaded] = useState<{ userId: string; safety?: Safety }>();
  const load = useCallback(async () => {
    const safety = await encryption.safety(userId);
    setLoaded({ userId, safety });
    return safety;
  }, [encryption, userId]);
  useEffect(() => run(load), [run, load, isOnline]);

  const safety = loaded?.userId === userId ? loaded.safety : undefined;
  const isVerified = safety?.trust === 'verified';

  /** accept shows the new number instead, if the identity has changed again since the user saw it. */
  async function accept() {
    if ((await load())?.number !== safety!.number) return;
    await encryption.acceptIdentity(userId);
    await load();
    onDone?.();
  }

  const toggle = () => run(() => encryption.setVerified(userId, safety!.number, !isVerified).then(load));

  function actions() {
    if (!safety) return error && <TextButton label={strings.retry} onPress={() => run(load)} />;
    if (safety.trust === 'changed')
      return <PrimaryButton label={strings.accept} disabled={isBusy} onPress={() => run(accept)} />;
    if (isVerified) return <TextButton label={strings.clearVerified} onPress={toggle} />;
    return <PrimaryButton label={strings.markVerified} disabled={isBusy} onPress={toggle} />;
  }

  return (
    <Page title={strings.safetyNumber} onBack={onBack} error={error} actions={actions()}>
      {safety?.trust === 'changed' && (
        <>
          <Label color={theme.warning} style={common.bold}>
            {strings.identityChanged(name)}
          </Label>
          <Label>{strings.identityChangedDescription}</Label>
        </>
      )}
      {safety && <Code>{formatNumber(safety.number)}</Code>}
      {isVerified && (
        <Label color={theme.accentText} style={[common.bold, common.centered]}>
          {strings.verified}
        </Label>
      )}
      {safety && <Label color={theme.secondaryText}>{strings.compareNumbers(name)}</Label>}
      {!safety && !error && <Label>{loaded && !isBusy ? strings.noSafetyNumber(name) : strings.loading}</Label>}
    </Page>
  );
}
