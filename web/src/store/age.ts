// The user's age group. This module imports no strings, so any screen can use it cheaply.

import type { GetAgeResponse } from '@kith/sdk/types';
import { userResource } from './resource.ts';

/** The current user's age group and the server's age requirements. */
export const age = userResource<GetAgeResponse>({
  key: 'age',
  initial: {},
  events: ['AgeChanged'],
  fetcher: (call) => call('Ages.Get', {}),
  apply: (existing) => existing,
});

export const isMinor = () => ['UNDER_14', 'FROM_14_TO_15', 'FROM_16_TO_17'].includes(age.value.band ?? '');
export const isUnder16 = () => isMinor() && age.value.band !== 'FROM_16_TO_17';
