// Push handling in the service worker. It can run with no tab open and has no access token, so it never
// calls the API.

import type { PushPayload, LockName } from './types.ts';

export function notify(worker: ServiceWorkerGlobalScope) {
  worker.addEventListener('push', (event) =>
    event.waitUntil(
      navigator.locks.request('kith-notifications' satisfies LockName, () => pushed(worker, event.data!.json())),
    ),
  );
  worker.addEventListener('notificationclick', (event) => {
    event.notification.close();
    event.waitUntil(open(worker, routeOf(event.notification.data)));
  });
  // Ask open tabs to register the new subscription. If none is open, the next page load registers it.
  worker.addEventListener('pushsubscriptionchange', (event) =>
    event.waitUntil(
      pages(worker).then((all) => {
        for (const page of all) page.postMessage({ renew: true });
      }),
    ),
  );
}

/**
 * Safari revokes a subscription after 3 pushes that show no notification. In Safari, a retraction
 * therefore replaces the notification with a placeholder instead of closing it.
 */
const mustShow = /Safari/.test(navigator.userAgent) && !/Chrome/.test(navigator.userAgent);

async function pushed({ registration }: ServiceWorkerGlobalScope, push: PushPayload) {
  const { type, tag, seq = 0, title, body, badge = 0 } = push;
  const [there] = await registration.getNotifications({ tag });
  const before: PushPayload | undefined = there?.data;
  if ((before?.seq ?? 0) > seq) return; // A newer push has already been shown.
  // Only installed apps have a badge. The server does not count secret messages.
  if (tag !== 'm') void navigator.setAppBadge?.(badge).catch(() => {});
  if (type !== 'show' && !(mustShow && body)) return there?.close();
  const silent = type !== 'show' || Boolean(push.silent);
  // Duplicates are silent. Security alerts and secret messages always sound, because distinct ones look identical.
  const renotify =
    !silent && (tag.startsWith('s:') || tag === 'm' || before?.seq !== push.seq || before?.body !== body);
  await registration.showNotification(title || 'Kith', {
    tag,
    body,
    data: push,
    icon: '/art/icon-192.png',
    renotify,
    silent,
  } as NotificationOptions);
}

/** routeOf returns the route to open when a notification is clicked. */
function routeOf({ conversation_id, seq, post, tag, user_id }: PushPayload) {
  if (tag === 's:notice' || tag === 'i' || tag === 'm') return '#/'; // A secret chat's push does not say which chat it is for.
  if (tag.startsWith('p:'))
    return user_id && tag !== 'p:follow-request' ? `#/people/${encodeURIComponent(user_id)}` : '#/people-activity';
  if (tag === 's:staff') return '#/staff';
  if (tag === 's:sign-in') return '#/settings/devices';
  if (tag === 's:status') return '#/settings/status';
  if (tag === 's:case') return '#/settings/help';
  if (tag === 's:export' || tag === 's:download') return '#/settings/terms';
  if (tag.startsWith('s:')) return '#/settings/security';
  if (post) return `#/t/${conversation_id}/${post}`;
  return seq ? `#/c/${conversation_id}/${seq}` : '#/t/activity';
}

/** open shows a route in the most recently used tab, or in a new one. */
async function open(worker: ServiceWorkerGlobalScope, to: string) {
  const [page] = await pages(worker);
  if (!page) return worker.clients.openWindow(`/${to}`);
  page.postMessage({ to });
  return page.focus();
}

const pages = async (worker: ServiceWorkerGlobalScope) =>
  (await worker.clients.matchAll({ type: 'window' })).filter((page) => new URL(page.url).pathname === '/');
