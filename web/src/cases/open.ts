// Lazy-loads the sheets for cases.

/** openOwnCase shows one of the user's reports or requests. Without an ID, it starts a support chat. */
export const openOwnCase = (id?: number) => void import('./own-case.tsx').then((m) => m.showOwnCase(id));
