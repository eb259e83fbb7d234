import type { Sanction } from '@kith/sdk/types';
import { userResource } from '../store/resource.ts';

/** ownSanctions is the first page of the user's sanctions, which starts with the active ones. */
export const ownSanctions = userResource<readonly Sanction[]>({
  key: 'sanctions',
  first: [],
  events: ['SanctionImposed', 'SanctionLifted', 'AccountLimitChanged'],
  ask: async (call) => (await call('Sanctions.List', {})).sanctions ?? [],
  after: (there) => there,
});
