// Per-chat privacy settings.

import type { DialogInfo } from '@kith/sdk/types';
import { Switch } from '../../ui/rows.tsx';
import { hasPosts, isBot, moderates, type Dialog } from '../../store/dialog.ts';
import { enqueue } from '../../store/outbox.ts';
import { updateDialog } from '../../store/state.ts';
import { scheduleSync } from '../../store/sync.ts';
import { t } from '../../i18n/index.ts';

export function Modes({ dialog: d }: { dialog: Dialog }) {
  const conversation_id = d.conversation_id!;
  const { info } = d; // Undefined if the user has blocked the peer.
  const show = (next: DialogInfo) =>
    updateDialog(conversation_id, (old) => ({ ...old, info: { ...old.info, ...next } }));
  const discreet = (on: boolean) => {
    show({ discreet: on });
    enqueue('Modes.SetDiscreet', { conversation_id, on }).catch(scheduleSync);
  };
  const others = Boolean(d.peer && info?.protected && !info.protected_by_me);
  const protect = (on: boolean) => {
    show({ protected: on || others, protected_by_me: on && Boolean(d.peer) });
    enqueue('Modes.SetProtected', { conversation_id, on }).then(scheduleSync, scheduleSync); // Sync, because the peer may also have protection on.
  };
  return (
    <>
      {info && !hasPosts(d) && !isBot(d.peer) && (
        <Switch name={t.discreet} hint={t.discreetDescription} on={Boolean(info.discreet)} set={discreet} />
      )}
      {info && (d.peer || moderates(d, 'CHANGE_SETTINGS')) && (
        <Switch
          name={t.protect}
          hint={others ? t.protectedByOther : t.protectDescription}
          on={Boolean(d.peer ? info.protected_by_me : info.protected)}
          set={protect}
        />
      )}
      {d.side !== 'ASKED' && <Hide dialog={d} name={t.hide} />}
    </>
  );
}

export function Hide({ dialog: d, name }: { dialog: Dialog; name: string }) {
  const conversation_id = d.conversation_id!;
  const hide = (hidden: boolean) => {
    updateDialog(conversation_id, (old) => ({
      ...old,
      settings: { ...old.settings, hidden, ...(hidden && { pinned: 0 }) },
    }));
    enqueue('Dialogs.SetHidden', { conversation_id, hidden }).catch(scheduleSync);
  };
  return <Switch name={name} hint={t.hideDescription} on={Boolean(d.settings?.hidden)} set={hide} />;
}
