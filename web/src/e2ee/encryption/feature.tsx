// End-to-end encryption: the engine, secret chats, and their notices and settings.

import { effect } from '@preact/signals';
import { KithError } from '../../api/socket.ts';
import { t } from '../../i18n/index.ts';
import { loadAllStrings, withStrings } from '../../i18n/strings.ts';
import { deletionWarnings, exportWriters, linkApprovals, signOutWarnings } from '../../slots/account.ts';
import { chatListNotices, chatMenuItems, clearConfirmations } from '../../slots/chat-list.ts';
import { chatIntros, chatNotices, composerNotices } from '../../slots/chat.ts';
import { detailsNotes, directChatSettings } from '../../slots/details.ts';
import { undecryptedContents } from '../../slots/message.ts';
import { profileRows, safetyNumberSheets } from '../../slots/people.ts';
import { settingsPages, storageSections } from '../../slots/settings.ts';
import { chatScreens, overlays, sessionStarts } from '../../slots/shell.ts';
import { isAssistant, isBot } from '../../store/dialog.ts';
import { directWith } from '../../store/directs.ts';
import { hasEncryptedChats, mayHoldHistory } from '../../store/encrypted-history.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { chatStates, deviceState, isSecret, trust } from '../../store/encryption.ts';
import { hasLinkKey } from '../../store/link-key.ts';
import { engineCalls } from '../../store/slots.ts';
import { person } from '../../store/state.ts';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { labels } from './labels.ts';
import { startEncryption } from './start.ts';
import { isReadOnlySecret, usersMay } from '../../store/message-limits.ts';

const loadChat = () => withStrings(import('./chat.tsx'));
const loadDetails = () => withStrings(import('./details.tsx'));
const loadFormer = () => withStrings(import('./former.tsx'));
const loadOnlyCopy = () => withStrings(import('./only-copy.tsx'));
const loadSecretActions = () => withStrings(import('./secret.tsx'));

// The engine

sessionStarts.add(startEncryption);

engineCalls.add(async (method, args) => {
  const client = await withStrings(import('./client.ts')).catch(() => {
    throw new KithError('offline', t.offline);
  });
  return client.invoke(method, args);
});

effect(() => {
  if (deviceState.value === 'ready' ? mayHoldHistory() : deviceState.value === 'locked' && hasLinkKey())
    // Starts the daily backup, and a new device's link and import. If offline, the next page load does.
    loadAllStrings()
      .then(() => import('./transfer.ts'))
      .catch(() => {});
});

// Encrypted chats

chatListNotices.add(() => hasEncryptedChats.value && <Lazy load={loadChat} name="EncryptionPrompt" quiet />);

chatIntros.add(
  ({ conversation_id: conversation = 0 }) =>
    isEncrypted(conversation) && <Lazy load={loadChat} name="EncryptedIntro" props={{ conversation }} quiet />,
);

undecryptedContents.add((status) => <Lazy load={loadChat} name="Undecrypted" props={{ status }} quiet />);

composerNotices.add(
  ({ conversation_id: conversation = 0 }) =>
    chatStates.value.get(conversation)?.newMembers?.length && (
      <Lazy load={loadChat} name="NewMembers" props={{ conversation }} />
    ),
);

composerNotices.add(
  (dialog) =>
    isEncrypted(dialog.conversation_id) &&
    dialog.side !== 'CLOSED' && <Lazy load={loadChat} name="SendingNotice" props={{ dialog }} quiet />,
);

detailsNotes.add(
  (dialog) =>
    isEncrypted(dialog.conversation_id) && <Lazy load={loadDetails} name="EncryptionNote" props={{ dialog }} quiet />,
);

chatScreens.add(
  (dialog, seq) =>
    dialog.former && <Lazy key={dialog.conversation_id} load={loadFormer} name="FormerChat" props={{ dialog, seq }} />,
);

chatMenuItems.former.add((dialog) => ({
  icon: 'bin',
  name: t.deleteChat,
  bad: true,
  act: async () => (await loadFormer()).confirmDeleteFormer(dialog),
}));

// Secret chats

/** canStartSecretChat reports whether to offer a secret chat with a user. */
const canStartSecretChat = (user?: string): boolean =>
  Boolean(user) &&
  usersMay('create_chats') &&
  deviceState.value !== 'unavailable' &&
  !isAssistant(user) &&
  !isBot(user) &&
  !person(user!).gone &&
  !person(user!).blocked;

const startSecretChat = async (user: string): Promise<unknown> => (await loadSecretActions()).startSecretChat(user);

chatMenuItems.tools.add(({ conversation_id: chat = 0, peer, side }, position) => {
  const back = document.activeElement as HTMLElement | null;
  if (isReadOnlySecret(chat)) return undefined;
  if (isSecret(chat))
    return {
      icon: 'hourglass',
      name: labels.selfDestruct,
      act: async () => (await loadSecretActions()).openTimerMenu(position, chat, back),
    };
  return (
    !side &&
    canStartSecretChat(peer) && {
      icon: 'lock',
      name: labels.startSecretChat,
      act: () => startSecretChat(peer!),
    }
  );
});

clearConfirmations.add(
  (dialog, deleteChat) =>
    isSecret(dialog.conversation_id) &&
    loadSecretActions().then((m) => (deleteChat ? m.confirmEnd : m.confirmClearSecret)(dialog)),
);

chatNotices.add((dialog) => {
  const seconds = !isReadOnlySecret(dialog.conversation_id) && chatStates.value.get(dialog.conversation_id!)?.timer;
  return seconds && <Lazy load={loadChat} name="SecretTimerNotice" props={{ seconds }} quiet />;
});

directChatSettings.add(
  (dialog) =>
    isSecret(dialog.conversation_id) && <Lazy load={loadDetails} name="SecretChatRows" props={{ dialog }} quiet />,
);

profileRows.add(
  (user) =>
    canStartSecretChat(user) && (
      <li>
        <button class="wide" onClick={() => startSecretChat(user)}>
          <Icon name="lock" />
          {labels.startSecretChat}
        </button>
      </li>
    ),
);

// Safety numbers and devices

profileRows.add(
  (user) =>
    (trust.value.has(user) || isEncrypted(directWith(user)?.conversation_id)) && (
      <Lazy load={loadDetails} name="SafetyNumberRow" props={{ user }} quiet />
    ),
);

safetyNumberSheets.add(async (user) => (await withStrings(import('./safety.tsx'))).openSafetyNumber(user));

overlays.add(
  (at) =>
    at.at === 'chats' &&
    at.scanned && (
      <Lazy load={() => withStrings(import('./links.tsx'))} name="EncryptionLink" props={{ path: at.scanned }} quiet />
    ),
);

linkApprovals.add(async (recipient) => (await withStrings(import('./device-sheets.tsx'))).linkApproval(recipient));

// Settings, and the history that only this device has

settingsPages.security.add(() => ({
  name: 'encryption',
  title: labels.settingsTitle,
  icon: 'shield',
  view: <Lazy load={() => withStrings(import('./settings.tsx'))} name="EncryptionSettings" />,
  isHidden: deviceState.value === 'unavailable',
}));

storageSections.add(
  (onFreed) =>
    hasEncryptedChats.value && (
      <Lazy load={() => withStrings(import('./storage.tsx'))} name="EncryptedStorage" props={{ onFreed }} />
    ),
);

signOutWarnings.add(
  () =>
    mayHoldHistory() &&
    loadOnlyCopy().then(
      (m) => <m.BeforeSignOut />,
      () => undefined,
    ),
);

deletionWarnings.add(() => mayHoldHistory() && <Lazy load={loadOnlyCopy} name="BeforeDeletion" quiet />);

exportWriters.add(async (...args) => (await withStrings(import('./export.ts'))).saveChats(...args));
