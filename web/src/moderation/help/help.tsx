// "Help and support": the ways to contact staff, and the user's reports and requests.

import { useEffect } from 'preact/hooks';
import { closeCode } from '../../api/socket.ts';
import type { OwnCase } from '@kith/sdk/types';
import { formatShortTime, t } from '../../i18n/index.ts';
import { age } from '../../store/age.ts';
import { useQuery } from '../../store/queries.ts';
import { Rows } from '../../ui/rows.tsx';
import { modalCount } from '../../ui/sheet.tsx';
import { request } from '../cases/api.ts';
import { helpRows } from './extensions.ts';
import { HelpRow } from '../cases/forms.tsx';
import { joinLabels, kindIcon, label, ownStatus } from '../cases/labels.ts';
import { ownCases } from '../cases/state.ts';
import { strings } from '../cases/strings.ts';
import { usePolling } from '../../store/query.ts';
import { openOwnCase } from '../cases/slots.ts';

export const Help = () => (closeCode.value ? <PollingHelp /> : <HelpPage cases={ownCases.value} />);

/** PollingHelp is for suspended users, who receive no events. */
function PollingHelp() {
  const [mine, reload] = useQuery(
    () => request('Cases.Mine', {}),
    () => false,
  );
  usePolling(reload);
  useEffect(() => void reload(), [modalCount.value]); // A sheet may have opened or changed a case.
  return <HelpPage cases={mine.value?.cases ?? []} />;
}

function HelpPage({ cases }: { cases: readonly OwnCase[] }) {
  const ongoing = cases.find((c) => c.kind === 'SUPPORT' && c.state !== 'CLOSED');
  return (
    <div class="help-page">
      <Rows>
        <HelpRow
          icon="chats"
          name={strings.contact}
          hint={age.value.asked ? strings.contactHintWithAge : strings.contactHint}
          onClick={() => openOwnCase(ongoing?.id)}
        />
        {helpRows.map((Row, i) => (
          <Row key={i} />
        ))}
      </Rows>
      <h2>{strings.ownCases}</h2>
      {cases.length ? (
        <ul class="card rows" aria-label={strings.ownCases}>
          {cases.map((c) => (
            <HelpRow
              key={c.id}
              icon={kindIcon(c.kind)}
              name={joinLabels(label(strings.kinds, c.kind), label(strings.subjects, c.subject))}
              hint={joinLabels(ownStatus(c), `#${c.id}`)}
              onClick={() => openOwnCase(c.id)}
            >
              <time class="small faint">{formatShortTime(c.at!)}</time>
              {c.unread && (
                <span class="badge dot">
                  <span class="sr">{t.unreadWord}</span>
                </span>
              )}
            </HelpRow>
          ))}
        </ul>
      ) : (
        <p class="small soft">{strings.noCases}</p>
      )}
    </div>
  );
}
