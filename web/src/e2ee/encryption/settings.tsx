// Settings > Encryption.

import { Icon, type IconName } from '../../ui/icons.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { BackupSection } from './backup-settings.tsx';
import { PassportSection } from './passport.tsx';
import { showError } from './secret.tsx';
import { deviceState } from '../../store/encryption.ts';
import { strings } from './strings.ts';
import { canTransfer } from './transfer.ts';
import { isKeyUnsaved } from './vault.ts';

type SheetName = 'showRecoveryKey' | 'askRecoveryKey' | 'showLinkCode' | 'confirmTransfer' | 'confirmReset';

const open = (sheet: SheetName) => () => void import('./device-sheets.tsx').then((m) => m[sheet]()).catch(showError);

export function EncryptionSettings() {
  const state = deviceState.value;
  return (
    <>
      <p class="soft">
        <span class="chip on">{strings.beta}</span> {strings.about}
      </p>
      {state === 'ready' ? (
        <>
          <Rows>
            <RecoveryKeyRow />
            {canTransfer() && (
              <SheetRow
                icon="phone"
                name={strings.transferHistory}
                hint={strings.transferRowHint}
                sheet="confirmTransfer"
              />
            )}
          </Rows>
          <BackupSection />
          <PassportSection />
        </>
      ) : state === 'locked' ? (
        <>
          <h2>{strings.linkDevice}</h2>
          <Rows>
            <li class="small soft">{strings.locked}</li>
            <SheetRow icon="phone" name={strings.useDevice} hint={strings.useDeviceDescription} sheet="showLinkCode" />
            <SheetRow icon="key" name={strings.enterKey} sheet="askRecoveryKey" />
          </Rows>
        </>
      ) : (
        <p class="below" role="status">
          {state === 'starting' ? strings.starting : strings.unsupported}
        </p>
      )}
      {(state === 'ready' || state === 'locked') && (
        <ul class="card rows encryption-reset">
          <li>
            <button class="bad" aria-haspopup="dialog" onClick={open('confirmReset')}>
              <Icon name="retry" />
              <RowLabel name={strings.reset} hint={strings.resetHint} />
            </button>
          </li>
        </ul>
      )}
    </>
  );
}

const RecoveryKeyRow = () => (
  <li>
    <span class="grow">
      <b>{strings.recoveryKey}</b> {isKeyUnsaved() && <span class="chip warn">{strings.notSaved}</span>}
      <br />
      <span class="small soft">{strings.recoveryKeyDescription}</span>
    </span>
    <button
      class={isKeyUnsaved() ? 'button little main' : 'button little'}
      aria-haspopup="dialog"
      onClick={open('showRecoveryKey')}
    >
      {strings.show}
      <span class="sr"> {strings.recoveryKey}</span>
    </button>
  </li>
);

const SheetRow = ({ icon, name, hint, sheet }: { icon: IconName; name: string; hint?: string; sheet: SheetName }) => (
  <li>
    <button class="wide" aria-haspopup="dialog" onClick={open(sheet)}>
      <Icon name={icon} />
      <RowLabel name={name} hint={hint} />
      <Icon name="next" small />
    </button>
  </li>
);
