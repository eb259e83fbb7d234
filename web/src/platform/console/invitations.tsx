// The operator's pending one-time invitations.

import { tenant, type Query } from './api.ts';
import { Card, runAction, Table } from './components.tsx';
import { formatDateTime } from './metrics.ts';

export interface InvitationList {
  invitations: { id: string; roles: string[]; created_at: string; expires_at: string }[];
}

export function Invitations({ query }: { query: Query<InvitationList> }) {
  if (!query.answer?.invitations.length) return null;
  const revoke = (id: string) =>
    void runAction('invitations/revoke', { tenant: tenant.value, id }, 'Revoked.').then(query.again);
  return (
    <Card title="Pending invitations">
      <Table
        of="Pending invitations"
        rows={query.answer.invitations}
        none={['people', 'No pending invitations.']}
        columns={[
          ['Created', (i) => formatDateTime(i.created_at)],
          ['Staff roles', (i) => i.roles.join(', ') || 'No staff roles'],
          ['Expires', (i) => formatDateTime(i.expires_at), 'num'],
          [
            '',
            (i) => (
              <button class="button little" onClick={() => revoke(i.id)}>
                Revoke<span class="sr"> {i.id}</span>
              </button>
            ),
            'num',
          ],
        ]}
      />
    </Card>
  );
}
