// Starts everything that a signed-in user needs. A page load and the sign-in form both call startSession, so
// that the app behaves the same after either.

import { reconnectOnChanges } from '../../api/reconnect.ts';
import { inPortal } from '../../api/session.ts';
import { restoreDrafts } from '../../store/drafts.ts';
import { loadFeatures } from '../../store/features.ts';
import { startPresence } from '../../store/presence.ts';
import { startPush } from '../../messaging/push/entry.ts';
import { startSync } from '../../store/sync.ts';
import { deviceState, isEncryptionAvailable } from '../../store/encryption.ts';
import { sessionStarts } from '../../slots/shell.ts';
import { eraseRowsOfLostChats } from '../../store/chat-rows.ts';

const loadFileRules = async () => (await import('../../messaging/files/upload.ts')).fileRules;

/** startSession resolves once the cached state has loaded. Call it at most once per page. */
export async function startSession() {
  reconnectOnChanges();
  if (inPortal) return startSync();
  startPresence();
  eraseRowsOfLostChats();
  await Promise.all([startSync({ loadFileRules }), loadFeatures()]);
  restoreDrafts();
  if (!isEncryptionAvailable()) deviceState.value = 'unavailable';
  startPush();
  sessionStarts.all();
}
