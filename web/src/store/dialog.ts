// The SDK's dialog functions, with the server's clock as the default time.

import { isMuted as isMutedAt, type Dialog } from '@kith/sdk/dialog';
import { serverNow } from './time.ts';

export * from '@kith/sdk/dialog';

export const isMuted = (dialog: Dialog, now = serverNow()) => isMutedAt(dialog, now);
