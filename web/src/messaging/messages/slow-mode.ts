// The composer's slow mode countdown.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { Dialog } from '../../store/dialog.ts';
import { laneOf, makesMessage, outbox } from '../../store/outbox.ts';
import { chatOf } from '../../store/threads.ts';
import { serverNow } from '../../store/time.ts';

/** useSlowMode returns the time until the user can send again, such as "0:27", or "" if they can now. */
export function useSlowMode({ conversation_id, info, state }: Dialog): string {
  const ticks = useSignal(0);
  const interval = info?.slow_mode_seconds ?? 0;
  const chat = chatOf(conversation_id!); // A group and its threads share one interval.
  const sending =
    interval && outbox.value.some((s) => makesMessage(s) && !s.error && (s.root?.chat ?? laneOf(s)) === chat);
  const left = sending ? interval : Math.min(interval, Math.ceil(((state?.slow_mode_until ?? 0) - serverNow()) / 1000));
  useEffect(() => {
    if (left <= 0) return;
    const timer = setTimeout(() => ticks.value++, 1000);
    return () => clearTimeout(timer);
  }, [left > 0, ticks.value]);
  return left > 0 ? `${Math.floor(left / 60)}:${String(left % 60).padStart(2, '0')}` : '';
}
