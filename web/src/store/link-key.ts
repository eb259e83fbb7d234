// Keeps the temporary key in a sign-in QR code until the encryption engine has started, which can be after a reload.
// If the browser blocks storage, the user links the device in Settings instead.

import type { LinkKey } from '@kith/sdk/encryption/link';
import { withSessionStorage } from './session-storage.ts';

const place = 'kith-link-key';

export const keepLinkKey = (key: LinkKey) =>
  withSessionStorage((storage) => storage.setItem(place, JSON.stringify(key)));

export const hasLinkKey = () => Boolean(withSessionStorage((storage) => storage.getItem(place)));

/** takeLinkKey returns the key only once. */
export const takeLinkKey = () =>
  withSessionStorage((storage): LinkKey | undefined => {
    const stored = storage.getItem(place);
    storage.removeItem(place);
    return stored ? JSON.parse(stored) : undefined;
  });
