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

/** Only locations, imports, encryption, larger calls and the developer portal need these files. */
const rarelyUsed = /^assets\/(h3-js|leaflet|layers|marker|towns|sfu|livekit|portal|import)|\.wasm$/;

/** languageOf returns the language that a file is for, if it is only for one. */
const languageOf = (name: string) => (name.startsWith('assets/hanzi') ? 'zh' : /^assets\/(en|ru|zh)-/.exec(name)?.[1]);

/** fill caches the files that the user is likely to need offline. The others are cached on first use. */
async function fill() {
  const files = Object.values((await (await fetch('/files.json')).json()) as Record<string, ManifestEntry>);
  const names = new Set(
    files.flatMap((f) => [f.file, ...(f.css ?? []), ...(f.assets ?? [])]).filter((name) => name.startsWith('assets/')),
  );
  const language = new URLSearchParams(location.search).get('language');
  const cache = await caches.open(place);
  const cached = (await cache.keys()).map((request) => new URL(request.url).pathname.slice(1));
  const missing = [...names].filter(
    (name) => !cached.includes(name) && !rarelyUsed.test(name) && (languageOf(name) ?? language) === language,
  );
  await cache.addAll([page, ...missing.map((name) => `/${name}`)]);
  const tabs = await worker.clients.matchAll({ type: 'window', includeUncontrolled: true });
  const outdated = cached.filter((name) => name.startsWith('assets/') && !names.has(name));
  // Another tab may still run the previous build, whose files the server no longer has.
  if (tabs.length <= 1) await Promise.all(outdated.map((name) => cache.delete(`/${name}`)));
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
