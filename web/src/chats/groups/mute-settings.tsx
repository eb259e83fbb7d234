// Per-chat notification settings.

import { mute, muteChoices, mutedUntilLabel, muteFor } from '../../store/chat-settings.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { Select, Switch } from '../../ui/rows.tsx';
import { isMuted, type Dialog } from '../../store/dialog.ts';
import { t } from '../../i18n/index.ts';

export const MuteSettings = ({ dialog: d }: { dialog: Dialog }) => (
  <>
    <Switch name={t.notifications} on={!isMuted(d)} set={(on) => (on ? mute(d, 0) : muteFor(d, Infinity))} />
    {isMuted(d) && <MuteDuration dialog={d} />}
    {d.info?.large && !isMuted(d) && (
      <Lazy
        load={() => import('../../messaging/push/notify-all.tsx')}
        name="NotifyAllSwitch"
        props={{ conversation_id: d.conversation_id! }}
        quiet
      />
    )}
  </>
);

function MuteDuration({ dialog: d }: { dialog: Dialog }) {
  const until = mutedUntilLabel(d);
  const current = until ? [[0, until] as const] : [];
  return (
    <Select
      name={t.mute}
      now={until ? 0 : Infinity}
      among={[...current, ...muteChoices()]}
      set={(seconds) => muteFor(d, seconds)}
    />
  );
}
