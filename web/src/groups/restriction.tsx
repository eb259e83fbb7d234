// Why somebody with a role or a restriction cannot write, and until when.

import { rank, type Dialog } from '../store/dialog.ts';
import { ahead, t } from '../i18n/index.ts';
import { say } from './strings.ts';

export function WhyNot({ dialog: { info } }: { dialog: Dialog }) {
  const { denies, until } = info?.custom_rights?.restriction ?? {};
  const why = denies?.includes('SEND')
    ? until
      ? say.youAreRestrictedUntil(ahead(until))
      : say.youAreRestricted
    : rank[info?.role ?? 'MEMBER'] < rank[info?.permissions?.send ?? 'MEMBER']
      ? t.onlyAdmins
      : info?.parent_id
        ? say.tribeDenies
        : say.yourRoleDenies;
  return (
    <p class="closed small soft" role="status">
      {why}
    </p>
  );
}
