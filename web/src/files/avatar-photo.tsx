// A photo that somebody has uploaded as their image. Until it is there, and if it cannot be
// fetched, their initials are seen. That of a stranger is not loaded before the person accepts them, nor that
// of somebody who is blocked.

import { computed } from '@preact/signals';
import { commonGroups } from '../groups/acquaintances.ts';
import { isUnacceptedRequester } from '../people/requesters.ts';
import { route } from '../route.ts';
import { dialogs, person } from '../store/state.ts';
import { useFile } from './fetch.ts';

/** sides say how the person takes part in their direct chats, by the other one. */
const sides = computed(() => new Map([...dialogs.value.values()].map((d) => [d.peer, d.side])));

/** shown are the photos that were on the screen during this visit. A later request does not take them away. */
const shown = new Set<string>();

/** unaccepted says whether somebody is blocked, or has made a request and is a stranger otherwise. */
function unaccepted(user: string, file: string): boolean {
  const { blocked, friend, contact_name } = person(user);
  if (blocked) return true;
  if (sides.value.has(user)) return sides.value.get(user) === 'ASKED' || sides.value.get(user) === 'CLOSED';
  return isUnacceptedRequester(user) && !shown.has(file) && !friend && !contact_name;
}

export function AvatarPhoto({ user, file }: { user: string; file: string }) {
  const at = route.peek(); // Who shares a group with them may see an image that strangers do not.
  const { url } = useFile(
    unaccepted(user, file)
      ? undefined
      : {
          ref: file,
          user_id: user,
          conversation_id: commonGroups(user)[0]?.conversation_id ?? (at.at === 'chat' ? at.conversation : undefined),
        },
    'small',
  );
  if (url) shown.add(file);
  return url ? <img class="own" src={url} alt="" /> : null;
}
