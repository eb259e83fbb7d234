// The part of the worker that shows pushes. It runs without any page, and has no token: it never asks the server.

import type { PushPayload, LockName } from './types.ts';

export function notify(worker: ServiceWorkerGlobalScope) {
  worker.addEventListener('push', (event) =>
    event.waitUntil(
      navigator.locks.request('kith-notifications' satisfies LockName, () => pushed(worker, event.data!.json())),
    ),
  );
  worker.addEventListener('notificationclick', (event) => {
    event.notification.close();
    event.waitUntil(lead(worker, event.notification.data));
  });
  // Only a page can give the server the new address. If none is open, the next one does.
  worker.addEventListener('pushsubscriptionchange', (event) =>
    event.waitUntil(
      pages(worker).then((all) => {
        for (const page of all) page.postMessage({ renew: true });
      }),
    ),
  );
}

/** Safari ends a subscription after three pushes that show nothing. There a notification is replaced by one that says that the message is gone. */
const mustShow = /Safari/.test(navigator.userAgent) && !/Chrome/.test(navigator.userAgent);

async function pushed({ registration }: ServiceWorkerGlobalScope, push: PushPayload) {
  const { type, tag, seq = 0, title, body, badge = 0 } = push;
  const [there] = await registration.getNotifications({ tag });
  const before: PushPayload | undefined = there?.data;
  if ((before?.seq ?? 0) > seq) return; // It was overtaken.
  void navigator.setAppBadge?.(badge).catch(() => {}); // Only an installed page has a badge.
  if (type !== 'show' && !(mustShow && body)) return there?.close();
  const silent = type !== 'show' || Boolean(push.silent);
  const renotify = !silent && (before?.seq !== push.seq || before?.body !== body); // One that comes twice makes one sound.
  await registration.showNotification(title || 'Kith', {
    tag,
    body,
    data: push,
    icon: '/art/kith.svg',
    renotify,
    silent,
  } as NotificationOptions);
}

/** lead shows the message, the post, the notices or the chats with their invitations, in the tab that was used last or in a new one. */
async function lead(worker: ServiceWorkerGlobalScope, { conversation_id, seq, post, tag }: PushPayload) {
  const to =
    tag === 'i'
      ? '#/'
      : post
        ? `#/t/${conversation_id}/${post}`
        : seq
          ? `#/c/${conversation_id}/${seq}`
          : '#/t/activity';
  const [page] = await pages(worker);
  if (!page) return worker.clients.openWindow(`/${to}`);
  page.postMessage({ to });
  return page.focus();
}

const pages = async (worker: ServiceWorkerGlobalScope) =>
  (await worker.clients.matchAll({ type: 'window' })).filter((page) => new URL(page.url).pathname === '/');
