// Push notifications through FCM and APNs. The system displays them, because the app runs no code while it is closed.
// A data-only FCM message would reach the app only while its web view is running.

import { Capacitor } from '@capacitor/core';
import { Network } from '@capacitor/network';
import { PushNotifications, type PushNotificationSchema } from '@capacitor/push-notifications';
import { Badge } from '@capawesome/capacitor-badge';
import { effect, signal } from '@preact/signals';
import type { PushDevice } from '../../src/api/platform.ts';
import { session } from '../../src/api/session.ts';
import { routeOf } from '../../src/messaging/push/route-of.ts';
import type { PushPayload } from '../../src/messaging/push/types.ts';
import { navigate } from '../../src/route.ts';
import { foreground } from './lifecycle.ts';
import { signInNotice } from './links.tsx';
import { strings } from './strings.ts';

declare const APP_HAS_FIREBASE: boolean;

/** How long to wait for a push token, in ms. Without a network, the system never answers. */
const registrationTimeout = 30_000;

const isAndroid = Capacitor.getPlatform() === 'android';

/** Without Firebase's settings, the plugin would crash. No server offers the unspecified provider. */
const androidProvider = APP_HAS_FIREBASE ? 'FCM' : 'PROVIDER_UNSPECIFIED';
const provider = isAndroid ? androidProvider : 'APNS';

/** The Android notification channels that the server names, with their importance. 2 makes no sound. */
const channels = { messages: 4, calls: 5, silent: 2 } as const;

const permission = signal<NotificationPermission>('default');

function setPermission({ receive }: { receive: string }) {
  permission.value = receive === 'granted' || receive === 'denied' ? receive : 'default';
}

let token: string | undefined;
let registration: PromiseWithResolvers<string> | undefined;

async function requestToken(): Promise<string> {
  const { promise, reject } = (registration ??= Promise.withResolvers());
  const timer = setTimeout(() => reject(new Error('no push token was issued')), registrationTimeout);
  PushNotifications.register().catch(reject);
  try {
    return await promise;
  } finally {
    clearTimeout(timer);
    registration = undefined;
  }
}

async function createChannels() {
  for (const id of Object.keys(channels) as (keyof typeof channels)[]) {
    const importance = channels[id];
    await PushNotifications.createChannel({ id, name: strings.channels[id], importance, vibration: id !== 'silent' });
  }
}

let badge = 0;

function setBadge(count: number) {
  badge = count;
  Badge.set({ count }).catch(() => {}); // Some Android launchers have no badges.
}

export const pushDevice: PushDevice = {
  provider,
  permission,
  requestPermission: () => PushNotifications.requestPermissions().then(setPermission),
  async subscribe() {
    if (isAndroid) await createChannels();
    return { provider, token: await requestToken(), system_display: isAndroid };
  },
  async unsubscribe() {
    await PushNotifications.removeAllDeliveredNotifications().catch(() => {}); // iOS rejects this before registration.
    await PushNotifications.unregister();
  },
  // Android does not tell an app what its notifications refer to. Like Signal, the app removes all while it is open.
  async close() {
    if (!foreground.peek()) return;
    await PushNotifications.removeAllDeliveredNotifications().catch(() => {});
    if (badge) setBadge(badge); // On iOS, the plugin has also cleared the badge.
  },
  setBadge,
};

/** payloadOf returns the server's payload. FCM delivers it as JSON text, and APNs as an object. */
function payloadOf({ data }: Partial<PushNotificationSchema>): PushPayload | undefined {
  return typeof data?.kith === 'string' ? JSON.parse(data.kith) : data?.kith;
}

/** retract removes a notification whose text the system has already replaced. It runs only while the app does. */
async function retract({ tag }: PushPayload) {
  const { notifications } = await PushNotifications.getDeliveredNotifications();
  const matching = notifications.filter((shown) => (shown.tag ?? payloadOf(shown)?.tag) === tag);
  await PushNotifications.removeDeliveredNotifications({ notifications: matching });
}

/** This module reads `nativeApp.push` when it loads, so it cannot be imported statically. */
const loadDevice = () => import('../../src/messaging/push/device.ts');

export function startPush() {
  effect(() => {
    if (foreground.value) void onForeground();
  });
  void Network.addListener('networkStatusChange', ({ connected }) => connected && revokeIfSignedOut());
  void PushNotifications.addListener('registration', async ({ value }) => {
    const hasChanged = token !== undefined && token !== value && !registration;
    token = value;
    registration?.resolve(value);
    if (hasChanged) (await loadDevice()).renewed.value = false;
  });
  void PushNotifications.addListener('registrationError', ({ error }) => registration?.reject(new Error(error)));
  void PushNotifications.addListener('pushNotificationReceived', (notification) => {
    const push = payloadOf(notification);
    if (push?.type === 'retract') void retract(push);
  });
  // The plugin keeps the tap that started the app until this listener exists. A call rings once the app connects.
  void PushNotifications.addListener('pushNotificationActionPerformed', ({ notification }) => {
    const push = payloadOf(notification);
    if (!session()) signInNotice.value = strings.signedOutNotification;
    else if (push) navigate(routeOf(push));
  });
}

/** After an offline sign-out, the server keeps sending. Android does not retry a revocation that has failed. */
function revokeIfSignedOut() {
  if (!session() && provider !== 'PROVIDER_UNSPECIFIED') void PushNotifications.unregister();
}

async function onForeground() {
  revokeIfSignedOut();
  setPermission(await PushNotifications.checkPermissions());
  await pushDevice.close(() => true);
  if (permission.value !== 'denied' || !session()) return;
  const { turnOff } = await import('../../src/messaging/push/enable.ts');
  await turnOff(); // The server must not keep sending texts to Apple or Google.
}
