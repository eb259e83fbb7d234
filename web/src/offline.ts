// Registers the service worker, which caches the app for offline use and shows notifications.

interface Policies {
  createPolicy(name: string, rules: { createScriptURL(url: string): string }): { createScriptURL(url: string): string };
}

const rules = { createScriptURL: (url: string) => url };
const policy = (self as unknown as { trustedTypes?: Policies }).trustedTypes?.createPolicy('worker', rules) ?? rules;
navigator.serviceWorker.register(policy.createScriptURL('/worker.js')).catch(() => {}); // Private windows reject service workers; the app still works online.

export {};
