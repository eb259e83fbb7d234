// A photo that somebody has uploaded as their picture. Until it is there, and if it cannot be
// fetched, their initials are seen.

import { inCommon } from '../groups/acquaintances.ts';
import { route } from '../route.ts';
import { useFile } from './fetch.ts';

export function FacePhoto({ user, file }: { user: string; file: string }) {
  const at = route.peek(); // Who shares a group with them may see a picture that strangers do not.
  const { url } = useFile({ ref: file, user_id: user, conversation_id: inCommon(user)[0]?.conversation_id ?? (at.at === 'chat' ? at.conversation : undefined) }, 'small');
  return url ? <img class="own" src={url} alt="" /> : null;
}
