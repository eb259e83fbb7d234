// Entry points for the encryption screens. This file is in the initial bundle.

import { computed, effect } from '@preact/signals';
import { t } from '../../i18n/index.ts';
import { isAssistant, isBot, type Dialog } from '../../store/dialog.ts';
import { hasEngineStore, isEncrypted } from '../../store/encrypted.ts';
import { dialogs, person } from '../../store/state.ts';
import { Icon } from '../../ui/icons.tsx';
import { hasLinkKey } from '../../store/link-key.ts';
import { chatStates, deviceState, isRefused, isSecret } from '../../store/encryption.ts';

export const hasEncryptedChats = computed(() => [...dialogs.value.keys()].some(isEncrypted));

/** mayHoldHistory reports whether this device may have encrypted messages, also of chats that the user has left. */
export const mayHoldHistory = () => chatStates.value.size > 0 || (deviceState.value === 'starting' && hasEngineStore());

export const loadOnlyCopy = () => import('./only-copy.tsx');
export const loadChatScreens = () => import('./chat.tsx');
export const loadFormerChat = () => import('./former.tsx');
export const loadSecretActions = () => import('./secret.tsx');

/** canStartSecretChat reports whether to offer a secret chat with a user. */
export const canStartSecretChat = (user?: string) =>
  Boolean(user) &&
  deviceState.value !== 'unavailable' &&
  !isAssistant(user) &&
  !isBot(user) &&
  !person(user!).gone &&
  !person(user!).blocked;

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

effect(() => {
  if (deviceState.value === 'ready' ? mayHoldHistory() : deviceState.value === 'locked' && hasLinkKey())
    // Starts the daily backup, and a new device's link and import. If offline, the next page load does.
    import('./transfer.ts').catch(() => {});
});
