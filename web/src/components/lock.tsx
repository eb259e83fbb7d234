import { t } from '../i18n/index.ts';
import type { Dialog } from '../store/dialog.ts';
import { isEncrypted } from '../store/encrypted.ts';
import { isRefused, isSecret } from '../store/encryption.ts';
import { Icon } from '../ui/icons.tsx';

/** Lock marks the title of an encrypted chat. A secret chat's lock is green, to tell it from the direct chat. */
export function Lock({ dialog: { conversation_id } }: { dialog: Dialog }) {
  if (!isEncrypted(conversation_id) || isRefused(conversation_id)) return null;
  const [label, kind] = isSecret(conversation_id) ? [t.secretChat, 'lock secret'] : [t.encryptedChat, 'lock'];
  return (
    <span class={kind} role="img" aria-label={label} title={label}>
      <Icon name="lock" small />
    </span>
  );
}
