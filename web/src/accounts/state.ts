// How the person signs in. Each device watches it, because it has to warn them of a stranger.

import { effect } from '@preact/signals';
import { connected } from '../api/socket.ts';
import type { ListCredentialsResponse } from '../api/types.gen.ts';
import { route } from '../route.ts';
import { userResource } from '../store/resource.ts';

export const ownCredentials = userResource<ListCredentialsResponse>({
  key: 'credentials',
  first: {},
  events: ['CredentialsChanged', 'SignedIn', 'DeviceSignedOut'],
  ask: (call) => call('Credentials.List', {}),
  after: (there) => there,
});

/** signUpRoute begins the address of somebody who has just signed up; where they were going follows. It outlasts what a tenant asks them first. */
export const signUpRoute = '#/welcome';

/** reclaimedRoute is the address of somebody who has just taken their account back on the first screen. */
export const reclaimedRoute = '#/taken-back';

/** parseLinkTicket returns the ticket if an address is that of a QR code. */
export const parseLinkTicket = (address: string) => /#\/settings\/devices\/([\w-]+)$/.exec(address)?.[1];

effect(() => {
  const asked =
    route.value &&
    (location.hash.startsWith(signUpRoute) ||
      location.hash === reclaimedRoute ||
      parseLinkTicket(location.hash) ||
      location.search.includes('state='));
  if (
    (ownCredentials.value.unusual ||
      ownCredentials.value.reset_at ||
      ownCredentials.value.new_number ||
      ownCredentials.value.former ||
      ownCredentials.value.reclaim ||
      asked) &&
    connected.value
  )
    void import('./prompts.ts').then((m) => m.showAccountPrompts());
});
