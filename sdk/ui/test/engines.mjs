// The encryption plugins of the app under test.

import { createEncryption } from '@kith/sdk/encryption';
import { createEncryption as createNativeEncryption } from '@kith/sdk/react-native/encryption';

/** bridge returns an object whose methods run in the test, which provides callModule. */
const bridge = (module) =>
  new Proxy({}, { get: (_, method) => (method === 'then' ? undefined : callTest.bind(undefined, module, method)) });

const callTest = (...args) => globalThis.callModule(...args);

const sqlite = {
  async openDatabaseAsync(...args) {
    await callTest('sqlite', 'openDatabaseAsync', ...args);
    return bridge('database');
  },
};

export const engines = {
  browser: () => createEncryption({ worker: () => new Worker('/worker.js', { type: 'module' }) }),
  native: () =>
    createNativeEncryption({ module: bridge('engine'), sqlite, name: 'app', getKey: async () => new Uint8Array(32) }),
};
