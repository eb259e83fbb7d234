// This browser's subscription to its maker's push service, and the notifications that it shows. worker.ts gets the pushes.

import { computed, effect, signal, untracked } from '@preact/signals';
import { call, connected, ApiError } from '../api/socket.ts';
import { randomId } from '../api/session.ts';
import type { GetPushResponse, PushSettings } from '../api/types.gen.ts';
import { route } from '../route.ts';
import { isMuted } from '../store/dialog.ts';
import { userResource } from '../store/resource.ts';
import { archived, chats, dialog, dialogs, tribes } from '../store/state.ts';
import { onEvent } from '../store/sync.ts';
import { language } from '../i18n/index.ts';
import { setPushEnabled, pushEnabled } from './entry.ts';
import type { PushPayload, LockName } from './types.ts';

/** purpose names the consent. */
export const purpose = 'push';

/** Browsers have these only on pages with TLS and on loopback, and an iPhone only for a page on its home screen. */
export const supported = 'serviceWorker' in navigator && 'PushManager' in self && 'Notification' in self;

export const permission = signal(supported ? Notification.permission : 'default');
const readPermission = () => {
  if (supported) permission.value = Notification.permission;
};
addEventListener('focus', readPermission); // It is changed in the browser's settings.

export const push = userResource<GetPushResponse | undefined>({
  key: 'push',
  first: undefined,
  events: ['PushChanged'],
  ask: (call) => call('Push.Get', {}),
  after: (there, { method, request }) =>
    method === 'Push.SetSettings' ? { ...there, settings: request.settings } : there,
});

export const timeZone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

/** changePushSettings changes settings of all the person's devices. The language and the time zone are those of the device that has done so last. */
export function changePushSettings(change: PushSettings) {
  const settings = { ...push.peek()?.settings, ...change, language: language.peek(), time_zone: timeZone() };
  push.does('Push.SetSettings', { settings }).catch(() => {}); // The page shows the server's sentence.
}

/** requestPermission asks the browser, which asks the person. Browsers allow that only directly after a click. */
export async function requestPermission(): Promise<boolean> {
  permission.value = await Notification.requestPermission();
  return permission.value === 'granted';
}

/** register gives the server this browser's address. It bypasses the outbox, which could send an address that has ended since. */
export async function register() {
  const { vapid_key = '' } = await call('Push.Get', {});
  const { endpoint, keys } = (await subscription(vapid_key)).toJSON();
  await call('Push.Register', {
    request_id: randomId(),
    address: { provider: 'WEB_PUSH', token: endpoint, p256dh: keys?.p256dh, auth: keys?.auth },
  });
}

/** subscription returns the one that there is, unless it is for another key of the server. */
async function subscription(vapid: string): Promise<PushSubscription> {
  const key = Uint8Array.from(atob(vapid.replaceAll('-', '+').replaceAll('_', '/')), (c) => c.charCodeAt(0));
  const { pushManager } = await navigator.serviceWorker.ready;
  const there = await pushManager.getSubscription();
  if (there && new Uint8Array(there.options.applicationServerKey ?? []).join() === key.join()) return there;
  await there?.unsubscribe();
  return pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
}

/** unsubscribe needs no server: the push service tells it that the address has ended. */
export async function unsubscribe() {
  setPushEnabled(false);
  void navigator.clearAppBadge?.().catch(() => {}); // Only an installed page has a badge.
  await close(() => true);
  await (await (await navigator.serviceWorker.getRegistration())?.pushManager.getSubscription())?.unsubscribe();
}

const close = (which: (push: PushPayload) => boolean) =>
  navigator.locks.request('kith-notifications' satisfies LockName, async () => {
    const registration = await navigator.serviceWorker.getRegistration();
    for (const shown of (await registration?.getNotifications()) ?? []) if (which(shown.data)) shown.close();
  });

/** renewed says that the server has this browser's address from this visit. Browsers change it, and the server forgets old ones. */
export const renewed = signal(false);

function renew() {
  register().then(
    () => {
      renewed.value = true;
    },
    (no) => {
      if (no instanceof ApiError && no.code === 'denied') void unsubscribe(); // The consent was withdrawn elsewhere. After anything else the next connection tries again.
    },
  );
}

const active = computed(() => pushEnabled.value && permission.value === 'granted');

/** isRead says that the person has seen what a notification is about. */
function isRead({ tag, conversation_id, seq = 0, post }: PushPayload): boolean {
  const at = route.peek();
  if (tag.startsWith('r:')) return at.at === 'chat' && at.conversation === conversation_id && at.seq === seq; // A reminder is of a message that was read long ago.
  if (!post && !seq) return at.at === 'tribes' && at.path[0] === 'activity';
  if (!post) return seq <= (dialog(conversation_id)?.state?.read ?? -1);
  return at.at === 'tribes'
    ? at.path.join() === `${conversation_id},${post}`
    : at.at === 'chat' && at.conversation === conversation_id && at.seq === post;
}

/** The badge counts as the server's does: the unread messages in all that is not muted. */
const badge = computed(() =>
  [...chats.value, ...archived.value, ...tribes.value].reduce(
    (n, d) => n + (isMuted(d) ? 0 : (d.state?.unread ?? 0)),
    0,
  ),
);
const readMarks = computed(() => [...dialogs.value.values()].reduce((sum, d) => sum + (d.state?.read ?? 0), 0));

effect(() => {
  if (active.value && connected.value && !renewed.value) untracked(renew);
});
effect(() => {
  if (active.value) void navigator.setAppBadge?.(badge.value).catch(() => {});
});
effect(() => {
  if (active.value) {
    void [readMarks.value, route.value];
    void close(isRead);
  }
});

let spoken = language.peek();
effect(() => {
  if (language.value !== spoken && push.peek()) untracked(() => changePushSettings({}));
  spoken = language.value;
});

onEvent((event) => {
  if (event.type === 'ConsentWithdrawn' && event.body.purpose === purpose && pushEnabled.value) void unsubscribe();
});
if (supported)
  navigator.serviceWorker.addEventListener('message', (event) => {
    if (event.data.renew) renewed.value = false;
  });
