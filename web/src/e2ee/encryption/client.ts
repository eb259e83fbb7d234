// Connects this tab to the SDK's encryption engine.

import { connectEngine } from '@kith/sdk/encryption/client';
import workerUrl from '../../../../sdk/typescript/src/encryption/worker.ts?worker&url';
import { kith } from '../../api/client.ts';
import { auth } from '../../api/http.ts';
import { serverOrigin } from '../../api/platform.ts';
import { trustedScriptUrl } from '../../api/script-url.ts';
import { KithError } from '../../api/socket.ts';
import { t } from '../../i18n/index.ts';
import { engineName, erased, pins } from '../../store/encrypted.ts';
import { errorText } from './errors.ts';
import { state } from '../../store/encryption.ts';
import { toSentence } from '../../i18n/sentence.ts';

pins.add([]); // The record's presence starts the engine at the next page load.

export const invoke = connectEngine(kith.core, state, {
  name: engineName(),
  worker: () => new Worker(trustedScriptUrl(workerUrl), { type: 'module' }),
  httpCall: (method, request) => kith.callServer(method, request),
  fileServer: { url: serverOrigin(), auth },
  signal: erased.signal,
  onCrash: (cause) => console.warn('encryption: restarting:', cause),
  toError: ({ code, reason, message }) =>
    new KithError(code, errorText(reason) ?? (toSentence(message ?? '') || t.offline), { reason }),
});
