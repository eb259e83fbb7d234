// In a large conversation only mentions are pushed, unless the member wants everything.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, open } from '../api/socket.ts';
import { Switch } from '../ui/rows.tsx';
import { post } from '../store/outbox.ts';
import { say } from './strings.ts';

export function Everything({ conversation_id }: { conversation_id: number }) {
  const now = useSignal<boolean | undefined>(undefined);
  useEffect(() => {
    if (open.value)
      call('Push.GetNotifyAll', { conversation_id }).then(
        ({ on = false }) => {
          now.value ??= on;
        },
        () => {},
      ); // Until it is known, it cannot be changed.
  }, [open.value]);
  const set = (on: boolean) => {
    now.value = on;
    post('Push.SetNotifyAll', { conversation_id, on }).catch(() => {
      now.value = !on;
    });
  };
  return <Switch name={say.everything} hint={say.everythingSays} on={now.value} set={set} />;
}
