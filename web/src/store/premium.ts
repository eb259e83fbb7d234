// The server's Premium offer and the user's status.

import type { GetPremiumResponse } from '@kith/sdk/types';
import { userResource } from './resource.ts';

export const premium = userResource<GetPremiumResponse>({
  key: 'premium',
  first: {},
  ask: (call) => call('Premium.Get', {}),
  after: (status) => status,
  events: ['PremiumChanged'],
});
