// The discovery consents that adults can give: listing their page in search, receiving recommendations,
// and basing them on their viewing history.

import { consents } from './consents.ts';

/** The version of each consent that the on-screen text describes. */
const versions = { listed_page: 1, recommendations: 2, browsing_recommendations: 1, marketing: 1 };

/**
 * consentSetting returns the state and setter for a consent switch. `on` is undefined until the consents
 * have loaded.
 */
export function consentSetting(purpose: keyof typeof versions) {
  const version = versions[purpose];
  const known = consents.value.find((c) => c.purpose === purpose);
  const set = (on: boolean) =>
    void (
      on ? consents.mutate('Consents.Give', { purpose, version }) : consents.mutate('Consents.Withdraw', { purpose })
    ).catch(() => {}); // The outbox shows the error in a toast.
  return { on: known && Boolean(known.given), set };
}
