// People who may be too young, and what the operator decides about them.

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

export const ageOf = (a: Age) => `${bands[a.band] ?? 'Not given'}${a.checked ? ', checked' : ''}`;

export function Ages() {
  const [after, pages] = usePages();
  return (
    <Page
      title="Age reports"
      says="Others say that these people are too young. Open one to read why, and to decide."
      asked={useQuery<ResultPage<ReportedUser>>('ages', { tenant: tenant.value, after }, noPolling)}
    >
      {(page) => (
        <>
          <Card>
            <Table
              of="Reported people"
              rows={page.items}
              none={['flag', 'Nobody waits for a decision.']}
              columns={[
                ['User', (d) => <UserLink id={d.id} />],
                [
                  'State',
                  (d) =>
                    d.frozen ? <span class="chip bad">Frozen</span> : <span class="chip">Can use the server</span>,
                ],
                ['Reports', (d) => d.reports, 'num'],
                ['Since', (d) => formatDateTime(d.since), 'num'],
              ]}
            />
          </Card>
          {pages(page)}
        </>
      )}
    </Page>
  );
}

/** AgeReports are those about one person. does changes something about that person. */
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
      field: 'Birth date and, if it matters, country: 2012-05-31 DE',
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
              The age is right
            </button>
          )}
          <button
            class="button little"
            onClick={byDate(
              `Correct the age of ${id}?`,
              'Only the age group is stored. The reports are deleted.',
              'Correct',
              false,
            )}
          >
            Correct it
          </button>
          <button
            class="button little bad"
            onClick={byDate(
              `Erase ${id}?`,
              'If they are too young by this date, everything about them is deleted at once. Nobody can take that back.',
              'Erase',
              true,
            )}
          >
            Too young
          </button>
        </>
      }
    >
      <Table
        of="Reports"
        rows={age.reports}
        none={['flag', 'There are none.']}
        columns={[
          [
            'By',
            (r) => (
              <>
                <UserLink id={r.by} />
                {r.close && <p class="small faint">their friend or contact</p>}
              </>
            ),
          ],
          ['Why', (r) => <bdi>{r.reason}</bdi>, 'long'],
          ['When', (r) => formatDateTime(r.at), 'num'],
        ]}
      />
    </Card>
  );
}
