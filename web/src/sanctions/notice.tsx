// The banner for a limited account, or for a recent decision about the user's content.

import { sharedStorage } from '../api/session.ts';
import { route, toSettings } from '../route.ts';
import { Icon } from '../ui/icons.tsx';
import { ownSanctions } from './state.ts';
import { strings } from './strings.ts';
import './sanctions.css';

/** How long to announce a decision about content that the user has not viewed, in ms. */
const noticePeriod = 7 * 86_400_000;

export function SanctionNotice() {
  const all = ownSanctions.value;
  if (route.value.at === 'settings' && route.value.page === 'status') {
    sharedStorage.sanctionsSeen = String(Math.max(...all.map((s) => s.at!)));
    return null;
  }
  const since = Math.max(Number(sharedStorage.sanctionsSeen ?? 0), Date.now() - noticePeriod);
  const limited = all.some((s) => s.kind === 'LIMITED' && s.state === 'ACTIVE');
  const unseen = all.some((s) => (s.kind === 'REMOVED' || s.kind === 'DELISTED') && s.state !== 'LIFTED' && s.at! > since);
  if (!limited && !unseen) return null;
  return (
    <p class="strip sanction-notice" role="status">
      <Icon name="warn" small />
      <span class="grow">{limited ? strings.limitedNotice : strings.contentNotice}</span>
      <a href={toSettings('status')}>{strings.details}</a>
    </p>
  );
}
