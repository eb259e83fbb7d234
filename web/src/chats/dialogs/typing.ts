import { kith } from '../../api/client.ts';

/** typingIn returns the IDs of the users typing in a conversation. */
export const { typingIn } = kith.state;
