// The pages of the staff area other than the queues.

import type { ComponentType } from 'preact';
import { NewIncident } from '../service/incidents.tsx';
import { ServiceMessages } from '../service/messages.tsx';
import { strings as service } from '../service/strings.ts';
import type { StaffMemberRole } from '@kith/sdk/types';
import { newCaseSection } from '../rights/new-case.tsx';
import { AuditLog } from './audit-log.tsx';
import { strings as audit } from '../audit/strings.ts';
import { Team } from '../audit/team.tsx';
import type { IconName } from '../ui/icons.tsx';

export interface Section {
  icon: IconName;
  /** Any one of these roles shows the section. */
  roles: StaffMemberRole[];
  title: () => string;
  Page: ComponentType;
}

/** sections are in menu order. A section's URL is #/staff/KEY. */
export const sections: Record<string, Section> = {
  messages: {
    icon: 'megaphone',
    roles: ['ADMIN', 'PRIVACY'],
    title: () => service.serviceMessages,
    Page: ServiceMessages,
  },
  incident: { icon: 'warn', roles: ['PRIVACY'], title: () => service.newIncident, Page: NewIncident },
  letters: newCaseSection,
  team: { icon: 'people', roles: ['ADMIN'], title: () => audit.team, Page: Team },
  audit: { icon: 'eye', roles: ['AUDITOR'], title: () => audit.auditLog, Page: AuditLog },
};
