// Advances read markers as the user views messages.

import { kith } from '../../api/client.ts';
import { nativeApp } from '../../api/platform.ts';
import { refreshViewCounts } from './views.tsx';

kith.state.onViewed(refreshViewCounts);

export const isPageActive = () =>
  nativeApp?.foreground?.peek() ?? (document.visibilityState === 'visible' && document.hasFocus());

/** markSeen marks messages up to `seq` as read, if the page is visible and focused. */
export function markSeen(conversation: number, seq: number) {
  if (isPageActive()) kith.state.markRead(conversation, seq);
}
