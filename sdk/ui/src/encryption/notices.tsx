// The banners that lead to the encryption screens.

import type { Chat } from '@kith/sdk';
import type { SendBlock } from '@kith/sdk/encryption';
import { useChats, useStatus } from '@kith/sdk/react';
import { useEffect, useState, type ReactNode } from 'react';
import { useSettings } from '../context.js';
import { Notice } from '../controls.js';
import { useAuthorName } from '../format.js';
import { NewMembersView } from './new-members-view.js';
import type { PageProps } from './page.js';
import { RecoveryKeyView } from './recovery-key-view.js';
import { SafetyNumberView } from './safety-number-view.js';
import { useChatState, useDeviceState, useOptionalEncryption } from './state.js';
import { UnlockView } from './unlock-view.js';

/** OpenPage shows an encryption screen over the current one. */
export type OpenPage = (render: (props: PageProps) => ReactNode) => void;

/** useEncryptionPage returns the open screen, if any, and functions that open and close it. */
export function useEncryptionPage(): { page: ReactNode; openPage: OpenPage; closePage(): void } {
  const [page, setPage] = useState<ReactNode>();
  const closePage = () => setPage(undefined);
  return { page, openPage: (render) => setPage(render({ onBack: closePage, onDone: closePage })), closePage };
}

interface NoticeProps {
  openPage: OpenPage;
}

/** DeviceNotice asks the user to link the device or to save the recovery key, once they have an encrypted chat. */
export function DeviceNotice({ openPage }: NoticeProps) {
  const device = useDeviceState();
  if (!useChats().some((chat) => chat.encrypted)) return null;
  if (device === 'locked') return <LockedNotice openPage={openPage} />;
  return device === 'ready' && <RecoveryKeyNotice openPage={openPage} />;
}

function LockedNotice({ openPage }: NoticeProps) {
  const { strings } = useSettings();
  const onPress = () => openPage((props) => <UnlockView {...props} />);
  return <Notice text={strings.deviceStates.locked} action={{ label: strings.link, onPress }} />;
}

function RecoveryKeyNotice({ openPage }: NoticeProps) {
  const { strings } = useSettings();
  const encryption = useOptionalEncryption();
  const isOnline = useStatus() === 'online';
  const [isSaved, setSaved] = useState(true);
  useEffect(() => {
    if (isOnline) encryption?.isRecoveryKeySaved().then(setSaved, () => {}); // The next connection asks again.
  }, [encryption, isOnline]);
  if (isSaved) return null;
  const onPress = () =>
    openPage(({ onBack, onDone }) => {
      const finish = () => {
        setSaved(true);
        onDone?.();
      };
      return <RecoveryKeyView onBack={onBack} onDone={finish} />;
    });
  return <Notice text={strings.saveKey} action={{ label: strings.show, onPress }} />;
}

/** ChatNotices says why an encrypted chat cannot send, and who has gained access to it. */
export function ChatNotices({ chat, openPage }: NoticeProps & { chat: Chat }) {
  const { strings } = useSettings();
  const device = useDeviceState();
  const { block, newMembers = [] } = useChatState(chat.id) ?? {};
  if (!chat.encrypted) return null;
  if (device === 'locked') return <LockedNotice openPage={openPage} />;
  const onPress = () => openPage((props) => <NewMembersView chatId={chat.id} {...props} />);
  return (
    <>
      {newMembers.length > 0 && (
        <Notice text={strings.newMembersNotice(newMembers.length)} action={{ label: strings.review, onPress }} />
      )}
      {block && <BlockNotice block={block} peer={chat.peer} openPage={openPage} />}
    </>
  );
}

function BlockNotice({ block, peer = '', openPage }: NoticeProps & { block: SendBlock; peer?: string }) {
  const { strings } = useSettings();
  const userId = ('users' in block && block.users[0]) || peer;
  const name = useAuthorName({ sender: userId });
  if (block.reason !== 'identity_changed') return <Notice text={strings.cannotSend[block.reason](name)} />;
  const onPress = () => openPage((props) => <SafetyNumberView userId={userId} {...props} />);
  return <Notice text={strings.identityChanged(name)} action={{ label: strings.review, onPress }} />;
}
