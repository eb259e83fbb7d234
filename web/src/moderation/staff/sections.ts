// The pages of the staff area other than the queues.

import { NewIncident } from '../service/incidents.tsx';
import { ServiceMessages } from '../service/messages.tsx';
import { strings as service } from '../service/strings.ts';
import { newCaseSection } from '../rights/new-case.tsx';
import { AuditLog } from './audit-log.tsx';
import { strings as audit } from '../audit/strings.ts';
import { Team } from '../audit/team.tsx';
import type { Section } from '../cases/types.ts';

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
