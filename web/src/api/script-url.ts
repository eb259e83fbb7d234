// The page requires Trusted Types, which also apply to the URLs of workers.

interface Policies {
  createPolicy(name: string, rules: { createScriptURL(url: string): string }): { createScriptURL(url: string): string };
}

const rules = { createScriptURL: (url: string) => url };
const policy = (self as unknown as { trustedTypes?: Policies }).trustedTypes?.createPolicy('worker', rules) ?? rules;

/** trustedScriptUrl marks a URL as safe to run. Never pass it user input. */
export const trustedScriptUrl = (url: string) => policy.createScriptURL(url);
