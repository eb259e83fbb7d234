// How the person signs in. Each device watches it, because it has to warn them of a stranger.

import { effect } from '@preact/signals';
import { open } from '../api/socket.ts';
import type { ListCredentialsResponse } from '../api/types.gen.ts';
import { route } from '../route.ts';
import { mine } from '../store/resource.ts';

export const own = mine<ListCredentialsResponse>({
  key: 'credentials',
  first: {},
  events: ['CredentialsChanged', 'SignedIn', 'DeviceSignedOut'],
  ask: (call) => call('Credentials.List', {}),
  after: (there) => there,
});

/** newcomer begins the address of somebody who has just signed up; where they were going follows. It outlasts what a tenant asks them first. */
export const newcomer = '#/welcome';

/** takenBack is the address of somebody who has just taken their account back on the first screen. */
export const takenBack = '#/taken-back';

/** linkIn returns the ticket if an address is that of a QR code. */
export const linkIn = (address: string) => /#\/settings\/devices\/([\w-]+)$/.exec(address)?.[1];

effect(() => {
  const asked =
    route.value &&
    (location.hash.startsWith(newcomer) ||
      location.hash === takenBack ||
      linkIn(location.hash) ||
      location.search.includes('state='));
  if (
    (own.value.unusual ||
      own.value.reset_at ||
      own.value.new_number ||
      own.value.former ||
      own.value.reclaim ||
      asked) &&
    open.value
  )
    void import('./prompts.ts').then((m) => m.attend());
});
