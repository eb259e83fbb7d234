// An entry of the audit log, as auditors and users see it.

import type { ComponentChildren } from 'preact';
import type { AuditEntry } from '@kith/sdk/types';
import { joinLabels, label } from '../cases/labels.ts';
import { formatDateTime } from '../../i18n/index.ts';
import { strings } from './strings.ts';
import './audit.css';

/** actionName omits the outcome of an action such as "case.decide.dismiss". Unknown actions appear as they are. */
const actionName = (action = '') => label(strings.actions, action.split('.', 2).join('.')) || action;

interface Props {
  entry: AuditEntry;
  actor?: string;
  children?: ComponentChildren;
}

export const EntryRow = ({ entry, actor, children }: Props) => (
  <li>
    <div class="grow audit-entry">
      <b>{actionName(entry.action)}</b>
      <span class="small soft">
        {joinLabels(
          label(strings.roles, entry.role) || label(strings.actors, entry.actor_type),
          actor,
          formatDateTime(entry.at!),
        )}
      </span>
      {children}
    </div>
  </li>
);
