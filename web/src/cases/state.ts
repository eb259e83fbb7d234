// The user's own cases and staff roles. The navigation bar needs both.

import { computed } from '@preact/signals';
import type { OwnCase, StaffMemberRole } from '../api/types.gen.ts';
import { userResource } from '../store/resource.ts';

export const ownCases = userResource<readonly OwnCase[]>({
  key: 'cases',
  first: [],
  events: ['CaseUpdated'],
  ask: async (call) => (await call('Cases.Mine', {})).cases ?? [],
  after: (there) => there,
});

export const unreadCases = computed(() => ownCases.value.filter((c) => c.unread).length);

export const staffRoles = userResource<readonly StaffMemberRole[]>({
  key: 'roles',
  first: [],
  events: [],
  ask: async (call) => (await call('Staff.Roles', {})).roles ?? [],
  after: (there) => there,
});
