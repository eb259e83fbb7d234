// What the sign-in screen says about the invite link that opened it.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { GetInvitePreviewResponse } from '@kith/sdk/types';
import { httpCall, sharedStorage, signInTenant } from '../../api/http.ts';
import type { KithError } from '../../api/socket.ts';
import { route } from '../../route.ts';
import { seenInviteKey } from '../../store/credentials.ts';
import { strings } from './strings.ts';

export interface Invitation {
  description: string;
  name?: string;
  photo?: string; // A data URL.
  isPersonal: boolean;
}

/** useInvitation describes the invite link in the URL. It returns undefined if there is none. */
export function useInvitation(): Invitation | undefined {
  const at = route.value;
  const link = at.at === 'chat' || at.at === 'invite' ? at.link : undefined;
  const conversation_id = at.at === 'chat' ? at.conversation : undefined;
  const preview = useSignal<GetInvitePreviewResponse & { invalid?: boolean }>({});
  useEffect(() => {
    preview.value = {};
    if (!link) return;
    if (!conversation_id) sharedStorage[seenInviteKey] = link;
    let stale = false;
    httpCall('InvitePreviews.Get', { link, conversation_id, tenant: signInTenant() })
      .catch((error: KithError) => ({ invalid: error.reason === 'invite_not_found' }))
      .then((reply) => {
        if (!stale) preview.value = reply;
      });
    return () => {
      stale = true;
    };
  }, [link, conversation_id]);
  if (!link) return undefined;
  const { invalid, name, photo, photo_mime } = preview.value;
  const isPersonal = !conversation_id;
  const invited = isPersonal ? strings.invitedByPerson : strings.invitedToChat;
  return {
    description: invalid ? strings.invalidInvite : invited(name),
    name,
    photo: photo && `data:${photo_mime};base64,${photo}`,
    isPersonal,
  };
}
