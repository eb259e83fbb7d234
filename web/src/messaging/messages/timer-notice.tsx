import type { VNode } from 'preact';
import { formatDuration, t } from '../../i18n/index.ts';
import { shortestAutoDelete } from '../../store/outbox.ts';

/** TimerNotice says that another member has extended or ended the disappearing messages timer. `seconds` is its new value. */
export function TimerNotice({ conversation, seconds }: { conversation: number; seconds: number }): VNode {
  const accept = () => {
    shortestAutoDelete(conversation).value = undefined;
  };
  return (
    <div class="side-note small" role="status">
      <p>{seconds ? t.timerExtended(formatDuration(seconds)) : t.timerEnded}</p>
      <button class="button" onClick={accept}>
        {t.understood}
      </button>
    </div>
  );
}
