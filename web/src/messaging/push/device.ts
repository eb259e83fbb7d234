// Manages this browser's Web Push subscription, app badge and displayed notifications. The service worker
// receives the pushes; see notify.ts.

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
import type { CallAction, PushPayload, LockName } from './types.ts';

/** purpose is the consent purpose for push notifications. */
export const purpose = 'push';

/** Notifications require HTTPS or localhost and, on iOS, installation on the Home Screen. */
export const notificationsSupported = 'Notification' in self;
export const pushSupported = notificationsSupported && 'serviceWorker' in navigator && 'PushManager' in self;

export const permission = signal(notificationsSupported ? Notification.permission : 'default');
const readPermission = () => {
  if (notificationsSupported) permission.value = Notification.permission;
};
addEventListener('focus', readPermission); // The user may have changed it in the browser's settings.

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

/** requestPermission shows the browser's notification prompt. It must be called from a user gesture. */
export async function requestPermission(): Promise<boolean> {
  permission.value = await Notification.requestPermission();
  return permission.value === 'granted';
}

/**
 * register sends this browser's push subscription to the server. It bypasses the outbox, which could
 * replay an expired subscription later.
 */
export async function register() {
  const { vapid_key = '' } = await call('Push.Get', {});
  const { endpoint, keys } = (await subscription(vapid_key)).toJSON();
  await call('Push.Register', {
    request_id: randomId(),
    address: { provider: 'WEB_PUSH', token: endpoint, p256dh: keys?.p256dh, auth: keys?.auth },
  });
}

/**
 * subscription returns the existing push subscription, or creates one if there is none for the server's
 * VAPID key.
 */
async function subscription(vapid: string): Promise<PushSubscription> {
  const key = Uint8Array.from(atob(vapid.replaceAll('-', '+').replaceAll('_', '/')), (c) => c.charCodeAt(0));
  const { pushManager } = await navigator.serviceWorker.ready;
  const existing = await pushManager.getSubscription();
  if (existing && new Uint8Array(existing.options.applicationServerKey ?? []).join() === key.join()) return existing;
  await existing?.unsubscribe();
  return pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
}

/**
 * unsubscribe turns off push in this browser. It makes no API call, because the push service reports the
 * expired subscription to the server.
 */
export async function unsubscribe() {
  setPushEnabled(false);
  void navigator.clearAppBadge?.().catch(() => {}); // Only installed apps have a badge.
  await closeNotifications(() => true);
  await (await (await navigator.serviceWorker.getRegistration())?.pushManager.getSubscription())?.unsubscribe();
}

export const closeNotifications = (which: (push: PushPayload) => boolean) =>
  navigator.locks.request('kith-notifications' satisfies LockName, async () => {
    const registration = await navigator.serviceWorker.getRegistration();
    for (const shown of (await registration?.getNotifications()) ?? []) if (which(shown.data)) shown.close();
  });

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
  if (pushActive.value) void navigator.setAppBadge?.(badge.value).catch(() => {});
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
const hasCallAction = signal(true);
effect(() => {
  if (!pushActive.value || !connected.value || !hasCallAction.value) return;
  hasCallAction.value = false;
  void navigator.serviceWorker.ready.then((worker) => worker.active?.postMessage({ claimCallAction: true }));
});

async function runCallAction({ answer, push: { conversation_id, call_id = 0, video = false } }: CallAction) {
  const { answerCall, declineCall } = await import('../calls/actions.ts');
  if (answer) answerCall(conversation_id, call_id, video);
  else declineCall(conversation_id, call_id);
}

let spoken = language.peek();
effect(() => {
  if (language.value !== spoken && push.peek()) untracked(() => changePushSettings({}));
  spoken = language.value;
});

onEvent((event) => {
  if (event.type === 'ConsentWithdrawn' && event.body.purpose === purpose && pushEnabled.value) void unsubscribe();
});
if (pushSupported)
  navigator.serviceWorker.addEventListener('message', (event) => {
    if (event.data.renew) renewed.value = false;
    if (event.data.hasCallAction) hasCallAction.value = true;
    if (event.data.callAction) void runCallAction(event.data.callAction);
  });
