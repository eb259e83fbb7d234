import { trackTyping } from '@kith/sdk/core';
import { core } from '../../api/core.ts';

/** typingIn returns the IDs of the users typing in a conversation. */
export const typingIn = trackTyping(core);
