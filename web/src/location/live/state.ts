// The user's own active live locations. This module is in the initial bundle.

import type { OwnLiveResponse } from '@kith/sdk/types';
import { userResource } from '../../store/resource.ts';

/** purpose identifies the consent to share live locations. */
export const purpose = 'live_location';

export const ownShares = userResource<OwnLiveResponse>({
  key: 'live',
  initial: {},
  events: ['OwnLiveChanged'],
  fetcher: (call) => call('Live.Own', {}),
  apply: (existing) => existing,
});
