// The tenant's audit log.

import { noPolling, tenant, useEndpoint } from './api.ts';
import { Card, Page, Table, usePager } from './components.tsx';
import { formatTimestamp } from './metrics.ts';

interface Entry {
  at: string;
  actor: string;
  action: string;
  subject?: string;
  case?: number;
  detail?: string;
  confidential?: boolean;
  single_staff?: boolean;
}

const details = (e: Entry) =>
  [e.case && `case ${e.case}`, e.detail, e.confidential && 'confidential', e.single_staff && 'no second approver']
    .filter(Boolean)
    .join(' · ');

export function AuditLog() {
  const [cursor, pager] = usePager('');
  return (
    <Page
      title="Audit log"
      description="What staff and operators did in this tenant, newest first. To search or verify the log, use kith audit."
      query={useEndpoint<{ entries: Entry[]; cursor?: string }>('audit', { tenant: tenant.value, cursor }, noPolling)}
    >
      {(page) => (
        <>
          <Card>
            <Table
              of="Audit log"
              rows={page.entries}
              none={['eye', 'No entries.']}
              columns={[
                ['Time', (e) => formatTimestamp(e.at)],
                ['Actor', (e) => e.actor],
                ['Action', (e) => e.action],
                ['User', (e) => e.subject ?? '–'],
                ['Details', (e) => details(e) || '–', 'long'],
              ]}
            />
          </Card>
          {pager({ next: page.cursor })}
        </>
      )}
    </Page>
  );
}
