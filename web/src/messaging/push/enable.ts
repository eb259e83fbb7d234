// Turns notifications on and off in this browser. An open tab needs only the browser's permission. Notifications
// while Kith is closed also need the user's consent and a reachable push service.

import { batch, computed, signal } from '@preact/signals';
import { KithError } from '../../api/socket.ts';
import { consents } from '../../store/consents.ts';
import { confirmTransfer } from '../../slots/cross-border.ts';
import { enqueue } from '../../store/outbox.ts';
import {
  changePushSettings,
  device,
  permission,
  purpose,
  push,
  pushSupported,
  register,
  renewed,
  requestPermission,
  unsubscribe,
} from './device.ts';
import { pushEnabled, setPushEnabled } from './entry.ts';
import { notificationsEnabled, offerAnswered } from './preferences.ts';
import { strings } from './strings.ts';

export const notificationsOn = computed(
  () => (notificationsEnabled.value || pushEnabled.value) && permission.value === 'granted',
);

/** pushOffered is true if the server can push to this kind of device. */
export const pushOffered = computed(() => pushSupported && Boolean(push.value?.providers?.includes(device.provider)));

/** subscribing is true while this tab is subscribing to the push service. */
export const subscribing = signal(false);

/** pushFailure explains why the last attempt to subscribe failed, or is empty. */
export const pushFailure = signal('');

/** turnOn must be called from a user gesture, because it shows the browser's prompt. */
export async function turnOn() {
  offerAnswered.value = true;
  if (subscribing.value || !(await requestPermission())) return;
  batch(() => {
    notificationsEnabled.value = true;
    subscribing.value = true;
    pushFailure.value = '';
  });
  await subscribe().catch((error) => {
    if (error instanceof KithError) pushFailure.value = error.retryable ? strings.needsConnection : error.message;
    else pushFailure.value = strings.noService;
  });
  subscribing.value = false;
}

async function subscribe() {
  const consent = consents.value.find((c) => c.purpose === purpose);
  if (!pushOffered.value || !consent || !(await confirmTransfer(consent))) return;
  if (!consent.given) await consents.mutate('Consents.Give', { purpose, version: consent.version });
  await register();
  changePushSettings({});
  batch(() => {
    renewed.value = true;
    setPushEnabled(true);
  });
  if (!notificationsEnabled.value) await turnOff(); // The user has changed their mind meanwhile.
}

export async function turnOff() {
  notificationsEnabled.value = false;
  if (!pushEnabled.value) return;
  void enqueue('Push.Unregister', {});
  await unsubscribe();
}
