// Loads the encryption engine.

import { isEncryptionSupported } from '@kith/sdk/encryption/state';
import { call, connected } from '../../api/socket.ts';
import { hasEngineStore } from '../../store/encrypted.ts';
import { onEvent } from '../../store/sync.ts';
import { deviceState } from '../../store/encryption.ts';
import { withStrings } from '../../i18n/strings.ts';

/** How long to wait after Keys.Status has failed, in ms. */
const retryDelay = 5000;

/** startEncryption starts the engine if this device has used it before, or once the server offers it. */
export function startEncryption() {
  if (!isEncryptionSupported()) return;
  const load = () => withStrings(import('./client.ts')).then(stop, () => {}); // Retried on reconnect.
  const check = async () => {
    try {
      if (hasEngineStore() || (await call('Keys.Status', {})).available) void load();
      else deviceState.value = 'unavailable';
    } catch {
      if (connected.value) setTimeout(check, retryDelay);
    }
  };
  const stop = onEvent(({ type }) => type === 'Connected' && check());
  if (hasEngineStore() || connected.value) void check(); // The socket can connect while the features load.
}
