// The encryption rows of the chat details and profile screens.

import { t } from '../../i18n/index.ts';
import { MuteSettings } from '../../chats/groups/mute-settings.tsx';
import type { Dialog } from '../../store/dialog.ts';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Select } from '../../ui/rows.tsx';
import { openSafetyNumber } from './safety.tsx';
import { confirmClearSecret, confirmEnd, setTimer, timerChoices, timerOf } from './secret.tsx';
import { isRefused, isSecret, trust } from '../../store/encryption.ts';
import { isReadOnlySecret } from '../../store/message-limits.ts';
import { strings } from './strings.ts';
import { labels } from './labels.ts';

/** EncryptionNote says that a chat is encrypted, and which features it therefore lacks. */
export function EncryptionNote({ dialog: d }: { dialog: Dialog }) {
  const refused = isRefused(d.conversation_id);
  const limits = d.peer ? strings.unavailable : `${strings.unavailable} ${strings.verifyMembers}`;
  return (
    <li class="encryption-note">
      <Icon name={refused ? 'warn' : 'lock'} />
      <RowLabel
        name={isSecret(d.conversation_id) ? t.secretChat : strings.encryption}
        hint={refused ? strings.notEncrypted : limits}
      />
    </li>
  );
}

export const SafetyNumberRow = ({ user }: { user: string }) => (
  <li>
    <button class="wide" aria-haspopup="dialog" onClick={() => openSafetyNumber(user)}>
      <Icon name="shield" />
      <span class="grow">{strings.safetyNumber}</span>
      <span class="value">{strings.trust[trust.value.get(user) ?? 'unverified']}</span>
    </button>
  </li>
);

export function SecretChatRows({ dialog: d }: { dialog: Dialog }) {
  const chat = d.conversation_id!;
  const isWritable = !isReadOnlySecret(chat);
  return (
    <>
      <MuteSettings dialog={d} />
      {isWritable && (
        <Select
          name={labels.selfDestruct}
          hint={strings.timerDescription}
          now={timerOf(chat)}
          among={timerChoices(chat)}
          set={(seconds) => setTimer(chat, seconds)}
        />
      )}
      <SafetyNumberRow user={d.peer!} />
      {isWritable && (
        <li>
          <button class="wide" onClick={() => confirmClearSecret(d)}>
            <Icon name="minus" />
            {t.clear}
          </button>
        </li>
      )}
      <li>
        <button class="bad" onClick={() => confirmEnd(d)}>
          <Icon name="bin" />
          {t.endSecretChat}
        </button>
      </li>
    </>
  );
}
