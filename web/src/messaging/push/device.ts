// Keeps this device's push address, app badge and displayed notifications up to date.

import { computed, effect, signal, untracked } from '@preact/signals';
import { call, connected, KithError } from '../../api/socket.ts';
import { randomId } from '../../api/session.ts';
import type { GetPushResponse, PushSettings } from '@kith/sdk/types';
import { isSecret } from '../../store/encryption.ts';
import { personNotices } from '../../store/person-notices.ts';
import { route } from '../../route.ts';
import { isMuted } from '../../store/dialog.ts';
import { userResource } from '../../store/resource.ts';
import { archived, chats, dialog, dialogs, tribes } from '../../store/state.ts';
import { onEvent } from '../../store/sync.ts';
import { serverNow } from '../../store/time.ts';
import { language } from '../../i18n/index.ts';
import { setPushEnabled, pushEnabled } from './entry.ts';
import type { CallAction, PushPayload } from './types.ts';
import { nativeApp } from '../../api/platform.ts';
import { callAnswers } from '../../slots/people.ts';
import { hasNotifications, hasWebPush, webPush } from './web-push.ts';

/** purpose is the consent purpose for push notifications. */
export const purpose = 'push';

export const device = nativeApp?.push ?? webPush;
export const { permission, close: closeNotifications } = device;
export const notificationsSupported = Boolean(nativeApp?.push) || hasNotifications;
export const pushSupported = Boolean(nativeApp?.push) || hasWebPush;

export const push = userResource<GetPushResponse | undefined>({
  key: 'push',
  initial: undefined,
  events: ['PushChanged'],
  fetcher: (call) => call('Push.Get', {}),
  apply: (existing, { method, request }) =>
    method === 'Push.SetSettings' ? { ...existing, settings: request.settings } : existing,
});

export const timeZone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

/**
 * changePushSettings updates the account-wide push settings. It also sets the language and time zone from
 * this device.
 */
export function changePushSettings(change: PushSettings) {
  const settings = { ...push.peek()?.settings, ...change, language: language.peek(), time_zone: timeZone() };
  push.mutate('Push.SetSettings', { settings }).catch(() => {}); // The outbox already shows the error in a toast.
}

/** requestPermission shows the system's notification prompt. It must be called from a user gesture. */
export async function requestPermission(): Promise<boolean> {
  await device.requestPermission();
  return permission.value === 'granted';
}

/** register sends this device's push address to the server. It bypasses the outbox, which could replay an old one. */
export async function register() {
  const { vapid_key = '' } = await call('Push.Get', {});
  await call('Push.Register', { request_id: randomId(), address: await device.subscribe(vapid_key) });
}

/**
 * unsubscribe turns off push on this device. It makes no API call, because the push service reports the
 * expired subscription to the server.
 */
export async function unsubscribe() {
  setPushEnabled(false);
  device.setBadge(0);
  await closeNotifications(() => true);
  await device.unsubscribe();
}

/**
 * renewed is true once the subscription has been registered since the page loaded. Browsers rotate
 * subscriptions and the server expires them, so every load registers again.
 */
export const renewed = signal(false);

function renew() {
  register().then(
    () => {
      renewed.value = true;
    },
    (error) => {
      if (error instanceof KithError && error.code === 'denied') void unsubscribe(); // Consent was withdrawn. Other errors are retried on reconnect.
    },
  );
}

/** pushActive is true if the push service notifies this browser, so that an open tab need not. */
export const pushActive = computed(() => pushEnabled.value && permission.value === 'granted');

/** isRead reports whether the user has seen the subject of a notification. */
function isRead({ tag, conversation_id, seq = 0, post, expires_at = 0 }: PushPayload): boolean {
  const at = route.peek();
  if (tag.startsWith('p:')) return false; // See the effect on personNotices.
  if (tag.startsWith('call:')) return expires_at < serverNow(); // An offline browser misses the retraction.
  if (tag === 'm') return at.at === 'chat' && isSecret(at.conversation); // The push does not name its secret chat.
  if (tag.startsWith('r:')) return at.at === 'chat' && at.conversation === conversation_id && at.seq === seq; // Reminders refer to already read messages, so ignore the read marker.
  if (!post && !seq) return at.at === 'tribes' && at.path[0] === 'activity';
  if (!post) return seq <= (dialog(conversation_id)?.state?.read ?? -1);
  return at.at === 'tribes'
    ? at.path.join() === `${conversation_id},${post}`
    : at.at === 'chat' && at.conversation === conversation_id && at.seq === post;
}

/** The number of unread messages in unmuted chats. This matches the server's badge count. */
const badge = computed(() =>
  [...chats.value, ...archived.value, ...tribes.value].reduce(
    (n, d) => n + (isMuted(d) ? 0 : (d.state?.unread ?? 0)),
    0,
  ),
);
const readMarks = computed(() => [...dialogs.value.values()].reduce((sum, d) => sum + (d.state?.read ?? 0), 0));

effect(() => {
  if (pushActive.value && connected.value && !renewed.value) untracked(renew);
});
effect(() => {
  if (pushActive.value) device.setBadge(badge.value);
});
effect(() => {
  if (pushActive.value) {
    void [readMarks.value, route.value];
    void closeNotifications(isRead);
  }
});

effect(() => {
  const notices = personNotices.value;
  if (pushActive.value && notices && connected.peek())
    void closeNotifications(({ tag, seq }) => tag.startsWith('p:') && !notices.some((n) => n.unread && n.seq === seq));
});

/** hasCallAction is true if the service worker may hold a click on Answer or Decline, which may have opened this tab. */
const hasCallAction = signal(device === webPush);
effect(() => {
  if (!pushActive.value || !connected.value || !hasCallAction.value) return;
  hasCallAction.value = false;
  void navigator.serviceWorker.ready.then((worker) => worker.active?.postMessage({ claimCallAction: true }));
});

async function runCallAction({ answer, push: { conversation_id, call_id = 0, video = false } }: CallAction) {
  await callAnswers.first(answer, conversation_id, call_id, video);
}

let spoken = language.peek();
effect(() => {
  if (language.value !== spoken && push.peek()) untracked(() => changePushSettings({}));
  spoken = language.value;
});

onEvent((event) => {
  if (event.type === 'ConsentWithdrawn' && event.body.purpose === purpose && pushEnabled.value) void unsubscribe();
});
if (hasWebPush)
  navigator.serviceWorker.addEventListener('message', (event) => {
    if (event.data.renew) renewed.value = false;
    if (event.data.hasCallAction) hasCallAction.value = true;
    if (event.data.callAction) void runCallAction(event.data.callAction);
  });
