// The app's one KithClient. It is idle until store/sync.ts starts it for the signed-in user.

import { KithClient } from '@kith/sdk';
import { hasEngineStore, pins } from '../store/encrypted.ts';
import { serverNow } from '../store/time.ts';
import { openDatabase } from './database.ts';
import { deviceInfo } from './device.ts';
import { errorMessage } from './errors.ts';
import { nativeApp, serverOrigin } from './platform.ts';
import { auth } from './session.ts';

/** The codes of background errors that need no report. The screens explain an ended session, and storage is optional. */
const expectedErrors = ['unauthorized', 'restricted', 'storage', 'offline'];

/** The screens accept no new message once the outbox has this many items. Each change of the outbox scans them all. */
export const maxQueuedItems = 5000;

export const kith: KithClient = KithClient.create({
  url: serverOrigin() || 'http://localhost', // Unit tests have no location.
  auth,
  userStorage(owner) {
    const storage = openDatabase(owner);
    hasEngineStore(); // Loads `pins`.
    return storage;
  },
  isStorageOptional: true,
  encryptedChats: pins,
  eraseOutboxWhenRevoked: true,
  allowGaps: true,
  stayConnected: !nativeApp,
  maxOutbox: 2 * maxQueuedItems, // The reserve takes the rest of an accepted batch, drafts, and commands such as a block.
  get device() {
    return deviceInfo();
  },
  serverNow,
  errorMessage,
  onError(error) {
    if (!expectedErrors.includes(error.code)) reportError(error.cause ?? error);
  },
});
