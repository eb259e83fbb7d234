import type { Device } from '@kith/sdk';
import { nativeApp } from './platform.ts';

/** deviceInfo describes this browser for the user's device list. */
export function deviceInfo(): Device {
  const agent = navigator.userAgent;
  const first = (names: string[]) => names.find((name) => agent.includes(name));
  const browser = first(['Edg', 'OPR', 'Firefox', 'Chrome', 'Safari']) ?? 'Browser';
  const model = { Edg: 'Edge', OPR: 'Opera' }[browser] ?? browser;
  const os = first(['Android', 'iPhone', 'iPad', 'Windows', 'Mac OS', 'CrOS', 'Linux']) ?? '';
  // Only some mobile browsers report the network type, and none reports the carrier.
  const type = (navigator as { connection?: { type?: string } }).connection?.type;
  const network_type = ['wifi', 'cellular', 'ethernet', 'bluetooth'].find((known) => known === type);
  return { model, os, app: 'Kith web', network_type, ...nativeApp?.device };
}
