// Starts the developer portal. The extra import() keeps the list of its chunks out of the initial bundle.
//
// The portal is an entry of the chat client, because a separate build would embed sign-in, terms, support and export twice.
// It stores its session under another key, so that a developer can chat as an app's user in the next tab.

export const startPortal = () => import('./portal.tsx').then((m) => m.startPortal());
