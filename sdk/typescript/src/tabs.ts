import type { createCache } from './cache.ts';
import type { KithClient, PluginHandle } from './client.ts';
import { withLock } from './lock.ts';

/**
 * joinTabs coordinates the browser tabs that share a storage. Only the tab that holds a Web Lock writes the cache,
 * and a sign-out applies to all tabs. The outbox needs no lock, because its requests are idempotent.
 */
export function joinTabs(
  kith: KithClient,
  storageName: string,
  cache: ReturnType<typeof createCache>,
  onSignOut: (keepOutbox: boolean) => void,
): PluginHandle {
  const name = `kith-tabs ${JSON.stringify([storageName, kith.tenant, kith.userId])}`;
  let release!: () => void;
  const released = new Promise<void>((resolve) => (release = resolve));
  // Without Web Locks, as on plain HTTP, the cache is not stored.
  if (navigator.locks) withLock(name, () => cache.takeOver().then(() => released)).catch(kith.core.onError);

  let notified = false;
  const signOuts = new BroadcastChannel(name);
  signOuts.onmessage = ({ data }) => {
    notified = true;
    onSignOut(data.keepOutbox);
  };
  return {
    close() {
      signOuts.close();
      return cache.close().finally(release);
    },
    erase(options) {
      const channel = new BroadcastChannel(name);
      if (!notified) channel.postMessage(options);
      channel.close();
    },
  };
}
