// Leaflet assigns "<svg/>" to innerHTML as a feature test while it loads, which the page's Trusted Types
// requirement would turn into an exception. This policy replaces that string with an empty one, and still
// rejects all other HTML. Leaflet's controls, popups and tooltips use innerHTML too, so do not use them.

interface Policies {
  createPolicy(name: string, rules: { createHTML(html: string): string | null }): unknown;
}

(self as unknown as { trustedTypes?: Policies }).trustedTypes?.createPolicy('default', {
  createHTML: (html) => (html === '<svg/>' ? '' : null),
});

export {};
