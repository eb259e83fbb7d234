// What adults can choose here: to be found, and to get recommendations.

import { consents } from '../legal/consents.tsx';

/** version is that of the consents for which the words were written. */
const version = 1;

/** consentSetting is a consent. Until the server has said whether it is given, `on` is undefined. */
export function consentSetting(purpose: 'listed_page' | 'recommendations') {
  const known = consents.value.find((c) => c.purpose === purpose);
  const set = (on: boolean) =>
    void (
      on ? consents.does('Consents.Give', { purpose, version }) : consents.does('Consents.Withdraw', { purpose })
    ).catch(() => {}); // The page shows the server's sentence.
  return { on: known && Boolean(known.given), set };
}
