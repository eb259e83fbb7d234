// Whether this server has discovery. It asks for the consents of discovery only if it has.

import { mine } from '../store/mine.ts';

export const discovers = mine<boolean>({
  key: 'discovers', first: true, events: [], after: (there) => there,
  ask: async (from) => Boolean((await from('Consents.List', {})).consents?.some((c) => c.purpose === 'listed_page')),
});
