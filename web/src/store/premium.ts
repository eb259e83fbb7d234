// The server's Premium offer and the user's status.

import type { GetPremiumResponse } from '@kith/sdk/types';
import { userResource } from './resource.ts';

export const premium = userResource<GetPremiumResponse>({
  key: 'premium',
  initial: {},
  fetcher: (call) => call('Premium.Get', {}),
  apply: (status) => status,
  events: ['PremiumChanged'],
});
