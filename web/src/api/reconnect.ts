import { kith } from './client.ts';
import { nativeApp } from './platform.ts';

/** reconnectOnChanges replaces a socket that a network change or a suspended page may have left dead. */
export function reconnectOnChanges() {
  const reconnect = () => kith.reconnect();
  kith.setFocused(false); // A visible page may lack the focus. messaging/push reports it.
  addEventListener('online', reconnect);
  if (!nativeApp) document.addEventListener('visibilitychange', () => kith.setForeground(!document.hidden));

  const network = (navigator as { connection?: EventTarget & { type?: string } }).connection;
  let type = network?.type;
  network?.addEventListener('change', () => {
    if (network.type !== type) reconnect(); // The event also fires for each new bandwidth estimate.
    type = network.type;
  });
}
