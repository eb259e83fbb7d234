// A plugin for an app that loads the encryption engine only when it is needed, and connects it with `connectEngine`.
// The plugin contains no cryptography, so the routing of encrypted chats applies before the engine has loaded.

import { noResponse } from '../http.ts';
import type { Plugin } from '../options.ts';
import { createRoute } from './routing.ts';
import { engineProxy, isEncryptionSupported, type Invoke } from './state.ts';

const offline = (cause: unknown) => Promise.reject(noResponse(cause));

/** encryptOnDemand returns the plugin. `invoke` must load the engine, and `name` returns the name of its database. */
export function encryptOnDemand(invoke: Invoke, name: () => string): Plugin {
  return (kith) => {
    const { hooks } = kith.core;
    const engine = engineProxy(invoke);
    async function files() {
      const { localFiles } = await import('./local-files.ts').catch(offline);
      return localFiles(name(), engine, { url: kith.url, auth: kith, fetch: kith.options.fetch });
    }
    const load = async () => (await import('./attachments.ts').catch(offline)).fileEncryption(kith, engine, files);
    hooks.onEncryptedEvent = undefined; // Only the tab with the worker sets these two.
    hooks.onMissedEvents = undefined;
    hooks.route = createRoute(kith.core, invoke, isEncryptionSupported());
    hooks.fileEncryption = {
      encrypt: async (...args) => (await load()).encrypt(...args),
      step: async (...args) => (await load()).step(...args),
      download: async (...args) => (await load()).download(...args),
    };
  };
}
