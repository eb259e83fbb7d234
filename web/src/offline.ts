// Registers the worker that keeps the page's files for when there is no network, and shows notifications.

interface Policies {
  createPolicy(name: string, rules: { createScriptURL(url: string): string }): { createScriptURL(url: string): string };
}

const rules = { createScriptURL: (url: string) => url };
const policy = (self as unknown as { trustedTypes?: Policies }).trustedTypes?.createPolicy('worker', rules) ?? rules;
navigator.serviceWorker.register(policy.createScriptURL('/worker.js')).catch(() => {}); // Private windows refuse it: the page then needs the network.

export {};
