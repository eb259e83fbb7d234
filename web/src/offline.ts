// Registers the service worker, which caches the app for offline use and shows notifications.

import { effect } from '@preact/signals';
import { trustedScriptUrl } from './api/script-url.ts';
import { language } from './i18n/index.ts';
import workerUrl from './worker.ts?worker&url';

/** The build's hash, which is the directory in this module's URL. */
const build = import.meta.url.split('/').at(-2);

// A new URL makes the browser install the worker again, which caches the files of this build and language.
effect(() => {
  const url = trustedScriptUrl(`${workerUrl}?language=${language.value}&build=${build}`);
  navigator.serviceWorker.register(url).catch(() => {}); // Private windows reject service workers; the app still works online.
});
