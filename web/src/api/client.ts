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
  maxOutbox: Infinity, // The composer is cleared at once, so a refusal would lose the text.
  get device() {
    return deviceInfo();
  },
  serverNow,
  errorMessage,
  onError(error) {
    if (!expectedErrors.includes(error.code)) reportError(error.cause ?? error);
  },
});
