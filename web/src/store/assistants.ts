// The available assistants, and the user's consent and quota.

import type { AssistantItem, GrantScope, ListAssistantsResponse } from '@kith/sdk/types';
import { userResource } from './resource.ts';

/** The consent purposes for using assistants and for storing the text of questions and answers. */
export const purpose = 'assistants';
export const improvementPurpose = 'improve_assistants';

/** The Assistants.List response, or undefined while loading. */
export const catalog = userResource<ListAssistantsResponse | undefined>({
  key: 'assistants',
  initial: undefined,
  events: ['ConsentGiven', 'ConsentWithdrawn', 'AnswerEnded', 'AgeChanged'],
  fetcher: (call) => call('Assistants.List', {}),
  apply: (existing) => existing,
});

export const assistants = (): readonly AssistantItem[] => catalog.value?.assistants ?? [];
export const assistant = (id?: string) => assistants().find((a) => a.user_id === id);

/** assistantForScope returns the first assistant that can be granted a scope. */
export const assistantForScope = (scope?: GrantScope, among = assistants()) =>
  among.find((a) => !scope || a.scopes?.includes(scope));
