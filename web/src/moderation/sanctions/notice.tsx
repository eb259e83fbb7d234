// The banner for a limited account, or for a recent decision about the user's content.

import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { t } from '../../i18n/index.ts';
import { route, toSettings } from '../../route.ts';
import { autosave, load } from '../../store/persist.ts';
import { serverNow } from '../../store/time.ts';
import { Icon } from '../../ui/icons.tsx';
import { isLimited, ownSanctions } from '../../store/sanctions.ts';
import { strings } from './strings.ts';
import './sanctions.css';

/** How long to announce a decision about content that the user has not viewed, in ms. */
const noticePeriod = 7 * 86_400_000;

const seenKey = 'seen-sanctions';
/** seenThrough is the time of the newest sanction that the user has viewed on this device, once it has loaded. */
const seenThrough = signal<number | undefined>(undefined);
void load<number>(seenKey).then((rows) => {
  seenThrough.value ??= rows.get(seenKey) ?? 0;
  autosave(seenKey, () => seenThrough.value);
});

export function SanctionNotice() {
  const all = ownSanctions.value;
  const viewing = route.value.at === 'settings' && route.value.page === 'status';
  useEffect(() => {
    if (viewing) seenThrough.value = Math.max(0, ...all.map((s) => s.at!));
  }, [viewing, all]);
  const since = Math.max(seenThrough.value ?? Infinity, serverNow() - noticePeriod);
  const limited = isLimited.value;
  const unseen = all.some(
    (s) => (s.kind === 'REMOVED' || s.kind === 'DELISTED') && s.state !== 'LIFTED' && s.at! > since,
  );
  if (viewing || !(limited || unseen)) return null;
  return (
    <p class="banner sanction-notice" role="status">
      <Icon name="warn" small />
      <span class="grow">{limited ? strings.limitedNotice : strings.contentNotice}</span>
      <a href={toSettings('status')}>{t.details}</a>
    </p>
  );
}

/** LimitedFooter replaces the composer in a chat where a limited user cannot write. */
export const LimitedFooter = () => <p class="closed small soft">{strings.limitedHere}</p>;
