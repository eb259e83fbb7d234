// The parts of a reviewer's case view that show a rights request and the case's data copies.

import { useEffect } from 'preact/hooks';
import type { DataCopy } from '@kith/sdk/types';
import { joinLabels, label } from '../cases/labels.ts';
import type { CasePanelProps } from '../cases/types.ts';
import { formatBytes, formatDateTime } from '../../i18n/index.ts';
import { download } from '../../components/download.ts';
import { Icon } from '../../ui/icons.tsx';
import { DownloadButton } from './controls.tsx';
import { describeScope } from './decisions.tsx';
import { strings } from './strings.ts';
import { serverNow } from '../../store/time.ts';

export function RequestSummary({ case: { kind, request = {} }, entries }: CasePanelProps) {
  if (kind !== 'RIGHTS') return null;
  const inApp = request.confirmed ? strings.confirmed : strings.unconfirmed;
  return (
    <section class="card rights-card" aria-label={strings.right}>
      <h3>{label(strings.rights, request.right) || strings.request}</h3>
      <p class="small soft">{request.letter ? strings.checkedByStaff(entries[1]?.text ?? '') : inApp}</p>
    </section>
  );
}

/** How often to refetch a case while a copy is being written, in ms. */
const copyPollInterval = 2000;

export function Copies({ case: { id, kind, copies = [], copies_until }, reload }: CasePanelProps) {
  const writing = copies.some((copy) => copy.state === 'PENDING');
  useEffect(() => {
    if (!writing) return;
    const timer = setInterval(reload, copyPollInterval);
    return () => clearInterval(timer);
  }, [writing]);
  if (!copies.length) return null;
  const title = kind === 'LEGAL' ? strings.hold : strings.export;
  return (
    <section class="card rights-card" aria-label={title}>
      <h3>{title}</h3>
      <p class="small soft">{strings.keptUntil(formatDateTime(copies_until!))}</p>
      {copies.map((copy) => (
        <div key={copy.id} class="data-copy">
          <p>{describeScope(copy.scope)}</p>
          {copy.state === 'READY' ? (
            <ReadyCopy caseId={id!} copy={copy} reload={reload} />
          ) : (
            <p class="small soft">{progress(copy)}</p>
          )}
        </div>
      ))}
    </section>
  );
}

function progress({ state, attempt = 0 }: DataCopy) {
  if (state === 'FAILED') return strings.failed;
  return attempt > 1 ? strings.retrying(attempt) : strings.copying;
}

const ReadyCopy = ({ caseId, copy, reload }: { caseId: number; copy: DataCopy; reload: () => Promise<void> }) => (
  <>
    <p class="small soft">
      {joinLabels(formatDateTime(copy.approved_at!), formatBytes(copy.bytes!), strings.downloads(copy.downloads ?? 0))}
    </p>
    <p class="small soft">SHA-256: {copy.sha256}</p>
    {(copy.download_until ?? 0) > serverNow() ? (
      <DownloadButton
        save={(onProgress) =>
          download(`/v1/cases/${caseId}/copies/${copy.id}`, `case-${caseId}-${copy.id}.zip`, onProgress).then(reload)
        }
      />
    ) : (
      <span class="chip">
        <Icon name="lock" small />
        {strings.locked}
      </span>
    )}
  </>
);
