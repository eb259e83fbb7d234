// A reviewer's view of the appealed sanction, and of the user's other sanctions.

import { useSignal } from '@preact/signals';
import { call } from '../../api/socket.ts';
import type { CasePanelProps } from '../cases/types.ts';
import { t } from '../../i18n/index.ts';
import { usePagedQuery } from '../../store/queries.ts';
import { openSheet } from '../../ui/sheet.tsx';
import { ReasonSheet, SanctionCard } from './card.tsx';
import { strings } from './strings.ts';

export function SanctionsPanel(props: CasePanelProps) {
  const { case: c, entries } = props;
  const appealed = c.state === 'CLOSED' ? undefined : entries[0]?.sanction;
  return (
    <>
      {appealed && (
        <section class="sanctions">
          <h3>{strings.appealed}</h3>
          <SanctionCard sanction={appealed} />
        </section>
      )}
      {c.queue === 'MODERATOR' && <History key={c.state} {...props} except={appealed?.id} />}
    </>
  );
}

function History({ case: c, reload, except }: CasePanelProps & { except?: number }) {
  const { list, more } = usePagedQuery(
    (cursor) => call('Sanctions.History', { case_id: c.id!, cursor }),
    (page) => page.sanctions,
    () => false,
    (s) => s.id,
  );
  const lifted = useSignal<number[]>([]); // Lifting is asynchronous, so a refetch could still show the old state.
  const lift = (sanction_id: number) =>
    openSheet(() => (
      <ReasonSheet
        draft={`lift ${sanction_id}`}
        title={strings.lift}
        field={strings.liftField}
        hint={strings.liftHint}
        action={strings.lift}
        send={(run, text) => run('Sanctions.Lift', { case_id: c.id!, sanction_id, text })}
        onSent={() => {
          lifted.value = [...lifted.value, sanction_id];
          void reload();
        }}
      />
    ));
  const sanctions = list?.items
    .filter((s) => s.id !== except)
    .map((s) => (lifted.value.includes(s.id!) ? { ...s, state: 'LIFTED' as const } : s));
  if (!sanctions?.length) return null;
  return (
    <section class="sanctions">
      <h3>{strings.history}</h3>
      {sanctions.map((s) => (
        <SanctionCard key={s.id} sanction={s}>
          {s.state !== 'LIFTED' && (
            <button class="button little" onClick={() => lift(s.id!)}>
              {strings.lift}
            </button>
          )}
        </SanctionCard>
      ))}
      {list?.page.cursor && (
        <button class="button" onClick={more}>
          {t.more}
        </button>
      )}
    </section>
  );
}
