import type { QueuedCase } from '@kith/sdk/types';
import { formatCaseTime, label } from '../cases/labels.ts';
import { strings as common } from '../cases/strings.ts';
import { formatRelative } from '../../i18n/index.ts';
import { ownName, person } from '../../store/state.ts';
import { serverNow } from '../../store/time.ts';
import { strings } from './strings.ts';

export const caseTitle = ({ kind, reason }: Pick<QueuedCase, 'kind' | 'reason'>) =>
  (kind === 'REPORT' && label(common.reasons, reason)) || label(common.kinds, kind);

/** actorName returns the name of a user or a server key. It is empty if the server withheld the ID. */
export const actorName = (id = '') => (!id || id.startsWith('key ') ? id : ownName(person(id)));

export function Deadline({ due_at = 0, alert }: Pick<QueuedCase, 'due_at' | 'alert'>) {
  const seconds = (due_at - serverNow()) / 1000;
  return (
    <time class="case-deadline" data-alert={seconds < 0 ? 'OVERDUE' : alert} title={formatCaseTime(due_at)}>
      {seconds < 0 ? strings.overdue : seconds < 3600 ? strings.dueNow : formatRelative(seconds)}
    </time>
  );
}
