// "Account status": the user's sanctions, and their appeals.

import { useEffect } from 'preact/hooks';
import { closeCode } from '../../api/socket.ts';
import type { Sanction } from '@kith/sdk/types';
import { request } from '../cases/api.ts';
import { FormError } from '../cases/forms.tsx';
import { Help } from './help.tsx';
import { label } from '../cases/labels.ts';
import { t } from '../../i18n/index.ts';
import { usePagedQuery } from '../../store/queries.ts';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { openSheet } from '../../ui/sheet.tsx';
import { ReasonSheet, SanctionCard } from '../sanctions/card.tsx';
import { strings } from '../sanctions/strings.ts';
import { usePolling } from '../../store/query.ts';
import { openOwnCase } from '../cases/slots.ts';

const events = ['SanctionImposed', 'SanctionLifted', 'AccountLimitChanged', 'CaseUpdated'];

/** AccountStatus lists the user's sanctions. It calls `onReinstated` when none of them suspends the user. */
export function AccountStatus({ onReinstated }: { onReinstated?: () => void }) {
  const { list, again, more } = usePagedQuery(
    (cursor) => request('Sanctions.List', { cursor }),
    (page) => page.sanctions,
    (event) => events.includes(event.type),
    (s) => s.id,
  );
  usePolling(again, Boolean(closeCode.value)); // Suspended users receive no events.
  const active = list?.items.filter((s) => s.state === 'ACTIVE');
  const reinstated = active?.every((s) => s.kind !== 'SUSPENDED');
  useEffect(() => {
    if (reinstated) onReinstated?.();
  }, [reinstated]);
  return (
    <div class="sanctions account-status">
      {list === null && <FormError text={t.notLoadedWhy} />}
      {active?.length === 0 && (
        <Rows>
          <li>
            <Icon name="verified" />
            <RowLabel name={strings.noLimits} hint={strings.noLimitsHint} />
          </li>
        </Rows>
      )}
      {list?.items.map((s) => (
        <OwnSanction key={s.id} sanction={s} reload={again} />
      ))}
      {list?.page.cursor && (
        <button class="button" onClick={more}>
          {t.more}
        </button>
      )}
    </div>
  );
}

/** SuspendedAccount adds support to the status, because a suspended user cannot open the settings. */
export const SuspendedAccount = ({ onReinstated }: { onReinstated: () => void }) => (
  <div class="suspended-account">
    <AccountStatus onReinstated={onReinstated} />
    <Help />
  </div>
);

function OwnSanction({ sanction: s, reload }: { sanction: Sanction; reload: () => void }) {
  const appeal = () =>
    openSheet(() => (
      <ReasonSheet
        draft={`appeal ${s.id}`}
        title={strings.appeal}
        field={strings.appealField}
        hint={strings.appealHint}
        action={strings.sendAppeal}
        takesAttachments
        send={(run, text, attachments) => run('Sanctions.Appeal', { sanction_id: s.id!, text, attachments })}
        onSent={reload}
      />
    ));
  return (
    <SanctionCard sanction={s}>
      {s.state === 'ACTIVE' && <p class="small soft">{label(strings.effects, s.kind)}</p>}
      {s.appealable && (
        <button class="button main" onClick={appeal}>
          {strings.appeal}
        </button>
      )}
      {s.appeal_state && (
        <button class="button" onClick={() => openOwnCase(s.id)}>
          {s.appeal_state === 'OPEN' ? strings.appealOpen : strings.viewAppeal}
        </button>
      )}
    </SanctionCard>
  );
}
