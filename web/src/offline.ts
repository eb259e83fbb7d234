// Registers the service worker, which caches the app for offline use and shows notifications.

import { effect } from '@preact/signals';
import { trustedScriptUrl } from './api/script-url.ts';
import { language } from './i18n/index.ts';
import workerUrl from './worker.ts?worker&url';
import { appName, notificationIcon } from './store/branding.ts';

/** The build's hash, which is the directory in this module's URL. */
const build = import.meta.url.split('/').at(-2)!;

// A new URL makes the browser install the worker again, which caches the files of this build and language.
effect(() => {
  const query = new URLSearchParams({ language: language.value, build, name: appName, icon: notificationIcon });
  const url = trustedScriptUrl(`${workerUrl}?${query}`);
  navigator.serviceWorker.register(url).catch(() => {}); // Private windows reject service workers; the app still works online.
});
