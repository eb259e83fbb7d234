// Warns about changes to the user's credentials, and follows sign-in links.

import { effect } from '@preact/signals';
import { connected } from '../../api/socket.ts';
import { route } from '../../route.ts';
import { reauthentications } from '../../slots/account.ts';
import { ownCredentials, parseSignInLink, reclaimedRoute, signUpRoute } from '../../store/credentials.ts';

reauthentications.add(async (retry) => (await import('./credentials.ts')).withReauthentication(retry));

effect(() => {
  const requested =
    route.value &&
    (location.hash.startsWith(signUpRoute) ||
      location.hash === reclaimedRoute ||
      parseSignInLink(location.hash) ||
      location.search.includes('state='));
  if (
    (ownCredentials.value.unusual ||
      ownCredentials.value.reset_at ||
      ownCredentials.value.new_number ||
      ownCredentials.value.former ||
      ownCredentials.value.reclaim ||
      requested) &&
    connected.value
  )
    void import('./prompts.ts').then((m) => m.showAccountPrompts());
});
