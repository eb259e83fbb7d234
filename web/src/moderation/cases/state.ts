// The user's own cases and staff roles. The navigation bar needs both.

import { computed } from '@preact/signals';
import type { OwnCase, StaffMemberRole } from '@kith/sdk/types';
import { userResource } from '../../store/resource.ts';

export const ownCases = userResource<readonly OwnCase[]>({
  key: 'cases',
  initial: [],
  events: ['CaseUpdated'],
  fetcher: async (call) => (await call('Cases.Mine', {})).cases ?? [],
  apply: (existing) => existing,
});

export const unreadCases = computed(() => ownCases.value.filter((c) => c.unread).length);

/** staffRoles is ['LOCKED'] for staff who must first turn on two-step verification. */
export const staffRoles = userResource<readonly (StaffMemberRole | 'LOCKED')[]>({
  key: 'roles',
  initial: [],
  events: ['StaffRolesChanged', 'CredentialsChanged'],
  fetcher: (call) =>
    call('Staff.Roles', {}).then((r) => (r.second_factor_required ? ['LOCKED' as const] : (r.roles ?? []))),
  apply: (existing) => existing,
});
