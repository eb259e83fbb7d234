// Per-chat notification settings.

import { forever, mute } from '../dialogs/menu.ts';
import { Lazy } from '../ui/lazy.tsx';
import { Switch } from '../ui/rows.tsx';
import { isMuted, type Dialog } from '../store/dialog.ts';
import { t } from '../i18n/all.ts';

export const MuteSettings = ({ dialog: d }: { dialog: Dialog }) => (
  <>
    <Switch name={t.notifications} on={!isMuted(d)} set={(on) => mute(d, on ? 0 : forever)} />
    {d.info?.large && !isMuted(d) && (
      <Lazy
        load={() => import('./notify-all.tsx')}
        what="NotifyAllSwitch"
        props={{ conversation_id: d.conversation_id! }}
        quiet
      />
    )}
  </>
);
