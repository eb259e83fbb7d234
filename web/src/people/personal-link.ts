// The link that a user shares to invite others to chat.

import { toPerson } from '../route.ts';
import { me } from '../store/state.ts';

/** personalLink returns the URL of the user's profile. A signed-out visitor sees it after signing up. */
export const personalLink = () => `${location.origin}${location.pathname}${toPerson(me.value)}`;
