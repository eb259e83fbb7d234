// Service worker that caches the app for offline use and shows push notifications. Assets have
// a hash in their paths and are served cache-first. The HTML page is served network-first.

import { mediaPath, serveRange } from './messaging/files/media-ranges.ts';
import { notify } from './messaging/push/notify.ts';

/** TypeScript does not know that `self` is a service worker scope here. */
const worker = self as unknown as ServiceWorkerGlobalScope;

const place = 'kith';
const page = '/';

/** Responses do not depend on the request's origin, so cache lookups ignore the Vary header. */
const anyVary = { ignoreVary: true };

notify(worker);
worker.addEventListener('install', (event) => event.waitUntil(fill()));
worker.addEventListener('activate', (event) => event.waitUntil(worker.clients.claim()));
worker.addEventListener('fetch', (event) => {
  const url = new URL(event.request.url);
  if (event.request.method !== 'GET' || url.origin !== location.origin) return;
  if (url.pathname === page) event.respondWith(newest(event.request));
  else if (url.pathname.startsWith(mediaPath))
    event.respondWith(worker.clients.matchAll().then((tabs) => serveRange(event.request, tabs)));
  else if (url.pathname.startsWith('/assets/') || url.pathname.startsWith('/art/'))
    event.respondWith(kept(event.request));
});

/**
 * Only locations, imports, exports, encryption, larger calls, code blocks, suggested reminders, the jump to a date,
 * staff and the developer portal need these files.
 */
const rarelyUsed =
  /\/(h3-js|area|home-area|outlines|stays|leaflet|layers|marker|towns|sfu|livekit|passport|portal|import|export|zip|syntax|remux|chrono|(ru|zh)-dates|calendar|staff)|\.wasm$/;

/** languageOf returns the language that a file is for, if it is only for one. */
const languageOf = (path: string) => (path.includes('/hanzi') ? 'zh' : /\/(en|ru|zh)[-.]/.exec(path)?.[1]);

/** fill caches the files that the user is likely to need offline. The others are cached on first use. */
async function fill() {
  const { assets } = (await (await fetch('/files.json')).json()) as { assets: string[] };
  const language = new URLSearchParams(location.search).get('language');
  const cache = await caches.open(place);
  const cached = (await cache.keys()).map((request) => new URL(request.url).pathname);
  const missing = assets.filter(
    (path) => !cached.includes(path) && !rarelyUsed.test(path) && (languageOf(path) ?? language) === language,
  );
  await cache.addAll([page, ...missing]);
  const tabs = await worker.clients.matchAll({ type: 'window', includeUncontrolled: true });
  const outdated = cached.filter((path) => path.startsWith('/assets/') && !assets.includes(path));
  // Another tab may still run the previous build, whose files the server no longer has.
  if (tabs.length <= 1) await Promise.all(outdated.map((path) => cache.delete(path)));
  await worker.skipWaiting();
}

async function newest(request: Request): Promise<Response> {
  const cache = await caches.open(place);
  try {
    const answer = await fetch(request);
    if (answer.ok) await cache.put(page, answer.clone());
    return (answer.status >= 500 && (await cache.match(page, anyVary))) || answer; // Proxies return 5xx while the server is down.
  } catch {
    return (await cache.match(page, anyVary)) ?? Response.error();
  }
}

async function kept(request: Request): Promise<Response> {
  const cache = await caches.open(place);
  const existing = await cache.match(request, anyVary);
  if (existing) return existing;
  const answer = await fetch(request);
  if (answer.ok) await cache.put(request, answer.clone());
  return answer;
}
