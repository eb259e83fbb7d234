// The assistants of this server, and what the person has allowed them.

import type { AssistantItem, GrantScope, ListAssistantsResponse } from '../api/types.gen.ts';
import { userResource } from '../store/resource.ts';

/** purpose is the name of the consent to ask, and improving that of the consent to keep texts. */
export const purpose = 'assistants';
export const improvementPurpose = 'improve_assistants';

/** catalog is undefined until it is known. */
export const catalog = userResource<ListAssistantsResponse | undefined>({
  key: 'assistants',
  first: undefined,
  events: ['ConsentGiven', 'ConsentWithdrawn', 'AnswerEnded', 'AgeChanged'],
  ask: (call) => call('Assistants.List', {}),
  after: (there) => there,
});

export const assistants = (): readonly AssistantItem[] => catalog.value?.assistants ?? [];
export const assistant = (id?: string) => assistants().find((a) => a.user_id === id);

/** assistantForScope returns the first assistant that can be granted a scope. */
export const assistantForScope = (scope?: GrantScope, among = assistants()) =>
  among.find((a) => !scope || a.scopes?.includes(scope));
