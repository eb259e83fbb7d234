// Registers the service worker, which caches the app for offline use and shows notifications.

import { trustedScriptUrl } from './api/script-url.ts';

navigator.serviceWorker.register(trustedScriptUrl('/worker.js')).catch(() => {}); // Private windows reject service workers; the app still works online.
