// Notices about new friends, followers and contacts.

import { computed } from '@preact/signals';
import type { PersonNotice } from '@kith/sdk/types';
import { userResource } from './resource.ts';

/** The user's notices, newest first, or undefined while loading. */
export const personNotices = userResource<readonly PersonNotice[] | undefined>({
  key: 'person notices',
  initial: undefined,
  events: ['PersonNoticesChanged'],
  apply: (notices, { method, request }) =>
    method === 'Notices.MarkPeopleSeen'
      ? notices?.map((n) => (n.seq! <= request.through! ? { ...n, unread: false } : n))
      : notices,
  fetcher: async (call) => (await call('Notices.ListPeople', {})).notices ?? [],
});

/** The number of unread notices. It excludes requests, which are counted separately until they are answered. */
export const unreadPersonNotices = computed(
  () => personNotices.value?.filter((n) => n.unread && !n.kind!.endsWith('_REQUEST')).length ?? 0,
);
