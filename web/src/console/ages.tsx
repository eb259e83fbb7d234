// The review queue for users reported as underage.

import { noPolling, tenant, useQuery } from './api.ts';
import { formatDateTime } from './metrics.ts';
import { Card, confirmation, Page, Table, usePages, UserLink, type ResultPage } from './components.tsx';

interface ReportedUser {
  id: string;
  since: string;
  reports: number;
  frozen: boolean;
}
export interface Age {
  band: string;
  checked: boolean;
  doubted: boolean;
  frozen_until?: string;
  reports: { by: string; at: string; reason: string; close: boolean }[];
}

const bands: Record<string, string> = {
  under_14: 'Under 14',
  from_14_to_15: '14 or 15',
  from_16_to_17: '16 or 17',
  adult: 'Adult',
};

export const ageOf = (a: Age) => `${bands[a.band] ?? 'Not provided'}${a.checked ? ', verified' : ''}`;

export function Ages() {
  const [after, pages] = usePages();
  return (
    <Page
      title="Age reports"
      says="Users reported as underage. Select a user to review the reports."
      asked={useQuery<ResultPage<ReportedUser>>('ages', { tenant: tenant.value, after }, noPolling)}
    >
      {(page) => (
        <>
          <Card>
            <Table
              of="Reported users"
              rows={page.items}
              none={['flag', 'No pending age reports.']}
              columns={[
                ['User', (d) => <UserLink id={d.id} />],
                ['Status', (d) => (d.frozen ? <span class="chip bad">Frozen</span> : <span class="chip">Active</span>)],
                ['Reports', (d) => d.reports, 'num'],
                ['Reported', (d) => formatDateTime(d.since), 'num'],
              ]}
            />
          </Card>
          {pages(page)}
        </>
      )}
    </Page>
  );
}

/** AgeReports lists the age reports about one user. `does` runs an admin action on that user. */
export function AgeReports({
  id,
  age,
  does,
}: {
  id: string;
  age: Age;
  does: (path: string, more: object, done: string) => void;
}) {
  const byDate = (title: string, says: string, button: string, erase: boolean) => () => {
    confirmation.value = {
      title,
      says,
      button,
      field: 'Birth date and optional country, e.g. 2012-05-31 DE',
      does: (text) => {
        const [birth_date, country] = text.trim().split(/\s+/);
        does('age', { birth_date, country, erase }, 'Done.');
      },
    };
  };
  return (
    <Card
      title="Reports"
      beside={
        <>
          {age.doubted && (
            <button class="button little" onClick={() => does('dismiss-reports', {}, 'Dismissed.')}>
              Dismiss reports
            </button>
          )}
          <button
            class="button little"
            onClick={byDate(
              `Correct the age of ${id}?`,
              'Only the age group is stored. The reports will be deleted.',
              'Save',
              false,
            )}
          >
            Correct age
          </button>
          <button
            class="button little bad"
            onClick={byDate(
              `Erase ${id}?`,
              'If this birth date makes the user underage, all their data is deleted immediately. This can’t be undone.',
              'Erase',
              true,
            )}
          >
            Erase as underage
          </button>
        </>
      }
    >
      <Table
        of="Reports"
        rows={age.reports}
        none={['flag', 'No reports.']}
        columns={[
          [
            'Reporter',
            (r) => (
              <>
                <UserLink id={r.by} />
                {r.close && <p class="small faint">friend or contact of this user</p>}
              </>
            ),
          ],
          ['Reason', (r) => <bdi>{r.reason}</bdi>, 'long'],
          ['Time', (r) => formatDateTime(r.at), 'num'],
        ]}
      />
    </Card>
  );
}
