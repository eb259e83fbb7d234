// Starts the developer portal. The extra import() keeps the list of its chunks out of the initial bundle.

export const startPortal = () => import('./portal.tsx').then((m) => m.startPortal());
