// Where the person shares a live location. Only this file of the folder is in the first load.

import type { OwnLiveResponse } from '../api/types.gen.ts';
import { userResource } from '../store/resource.ts';

/** purpose is the name of the consent. */
export const purpose = 'live_location';

export const ownShares = userResource<OwnLiveResponse>({
  key: 'live',
  first: {},
  events: ['OwnLiveChanged'],
  ask: (call) => call('Live.Own', {}),
  after: (there) => there,
});
