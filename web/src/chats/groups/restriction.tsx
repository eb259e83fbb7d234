// Explains why a role or restriction prevents the user from sending messages, and for how long.

import { rank, type Dialog } from '../../store/dialog.ts';
import { formatFutureTime, t } from '../../i18n/index.ts';
import { strings } from './strings.ts';

export function RestrictionNotice({ dialog: { info } }: { dialog: Dialog }) {
  const { denies, until } = info?.custom_rights?.restriction ?? {};
  const why = denies?.includes('SEND')
    ? until
      ? strings.youAreRestrictedUntil(formatFutureTime(until))
      : strings.youAreRestricted
    : rank[info?.role ?? 'MEMBER'] < rank[info?.permissions?.send ?? 'MEMBER']
      ? t.onlyAdmins
      : info?.parent_id
        ? strings.tribeDenies
        : strings.yourRoleDenies;
  return (
    <p class="closed small soft" role="status">
      {why}
    </p>
  );
}
