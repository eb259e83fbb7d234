// Uploaded profile and group photos. Initials are shown until the photo loads. Photos of blocked users and
// of strangers with a pending request are not loaded.

import { computed } from '@preact/signals';
import { commonGroups } from '../../store/acquaintances.ts';
import { isUnacceptedRequester } from '../../store/requesters.ts';
import { route } from '../../route.ts';
import { dialogs, person } from '../../store/state.ts';
import { useFile } from './fetch.ts';

/** The current user's side (such as ASKED or CLOSED) in each direct chat, keyed by peer ID. */
const sides = computed(() => new Map([...dialogs.value.values()].map((d) => [d.peer, d.side])));

/** Photos displayed since the page loaded. They stay visible even if their owner then sends a request. */
const shown = new Set<string>();

/** unaccepted reports whether a user is blocked or is a stranger with a pending request. */
function unaccepted(user: string, file: string): boolean {
  const { blocked, friend, contact_name } = person(user);
  if (blocked) return true;
  if (sides.value.has(user)) return sides.value.get(user) === 'ASKED' || sides.value.get(user) === 'CLOSED';
  return isUnacceptedRequester(user) && !shown.has(file) && !friend && !contact_name;
}

export function AvatarPhoto({ user, file }: { user: string; file: string }) {
  const at = route.peek(); // The open chat may be a shared group that grants access to the photo.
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

export function GroupPhoto({ conversation_id, file }: { conversation_id: number; file: string }) {
  const { url } = useFile({ ref: file, conversation_id }, 'small');
  return url ? <img class="own" src={url} alt="" /> : null;
}
