// The switch that enables notifications for all messages in a large conversation. By default, only
// mentions notify.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import { Switch } from '../../ui/rows.tsx';
import { enqueue } from '../../store/outbox.ts';
import { strings } from './strings.ts';

export function NotifyAllSwitch({ conversation_id }: { conversation_id: number }) {
  const now = useSignal<boolean | undefined>(undefined);
  useEffect(() => {
    if (connected.value)
      call('Push.GetNotifyAll', { conversation_id }).then(
        ({ on = false }) => {
          now.value ??= on;
        },
        () => {},
      ); // The next connection tries again.
  }, [connected.value]);
  const set = (on: boolean) => {
    now.value = on;
    enqueue('Push.SetNotifyAll', { conversation_id, on }).catch(() => {
      now.value = !on;
    });
  };
  return <Switch name={strings.everything} hint={strings.everythingDescription} on={now.value} set={set} />;
}
