// The operator's name and icon, which the server writes into the page.

const defaultName = 'Kith';

const iconLink = globalThis.document?.querySelector<HTMLLinkElement>('link[rel=icon]');
const favicon = iconLink?.getAttribute('href') ?? '';

export const appName = globalThis.document?.title || defaultName;
export const hasCustomName = appName !== defaultName;

/** customIcon is the URL of the operator's icon, if there is one. */
export const customIcon = favicon.endsWith('.png') ? favicon : undefined;
export const notificationIcon = customIcon ?? '/art/icon-192.png';

/** showUnreadCount updates the title and the favicon of the browser's tab. */
export function showUnreadCount(count: number) {
  document.title = count ? `(${count}) ${appName}` : appName;
  iconLink!.href = count ? favicon.replace(/\.\w+$/, '-unread.svg') : favicon;
}
