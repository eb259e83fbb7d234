import { core } from './core.ts';

/** reconnectOnChanges replaces a socket that a network change or a suspended page may have left dead. */
export function reconnectOnChanges() {
  const { probe, reconnect } = core.connection;
  addEventListener('online', reconnect);
  document.addEventListener('visibilitychange', () => document.hidden || probe());

  const network = (navigator as { connection?: EventTarget & { type?: string } }).connection;
  let type = network?.type;
  network?.addEventListener('change', () => {
    if (network.type !== type) reconnect(); // The event also fires for each new bandwidth estimate.
    type = network.type;
  });
}
