// How old the person is. It has no words, so any screen can ask.

import type { GetAgeResponse } from '../api/types.gen.ts';
import { userResource } from '../store/resource.ts';

/** age is what the server knows of the person's own. */
export const age = userResource<GetAgeResponse>({
  key: 'age',
  first: {},
  events: ['AgeChanged'],
  ask: (call) => call('Ages.Get', {}),
  after: (there) => there,
});

export const isMinor = () => ['UNDER_14', 'FROM_14_TO_15', 'FROM_16_TO_17'].includes(age.value.band ?? '');
export const isUnder16 = () => isMinor() && age.value.band !== 'FROM_16_TO_17';
