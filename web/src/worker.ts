// Service worker that caches the app for offline use and shows push notifications. Assets have
// content-hashed names and are served cache-first. The HTML page is served network-first.

import { notify } from './push/notify.ts';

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
  else if (url.pathname.startsWith('/assets/') || url.pathname.startsWith('/art/'))
    event.respondWith(kept(event.request));
});

interface ManifestEntry {
  file: string;
  css?: string[];
  assets?: string[];
}

async function fill() {
  const files = Object.values((await (await fetch('/files.json')).json()) as Record<string, ManifestEntry>);
  const names = new Set(
    files.flatMap((f) => [f.file, ...(f.css ?? []), ...(f.assets ?? [])]).filter((name) => name.startsWith('assets/')),
  );
  const cache = await caches.open(place);
  // Only locations, encryption, larger calls and the developer portal need these files. They are cached on first use.
  const wanted = [...names].filter((name) => !/^assets\/(h3-js|towns|sfu|livekit|portal)|\.wasm$/.test(name));
  await cache.addAll([page, ...wanted.map((name) => `/${name}`)]);
  for (const old of await cache.keys()) {
    const { pathname } = new URL(old.url);
    if (pathname.startsWith('/assets/') && !names.has(pathname.slice(1))) await cache.delete(old);
  }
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
  const there = await cache.match(request, anyVary);
  if (there) return there;
  const answer = await fetch(request);
  if (answer.ok) await cache.put(request, answer.clone());
  return answer;
}
