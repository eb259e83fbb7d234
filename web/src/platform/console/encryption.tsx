// The page for encryption at rest.

import { useEndpoint } from './api.ts';
import { Card, Page, PropertyList, Table, runAction } from './components.tsx';
import { formatBytes, formatDateTime } from './metrics.ts';

const protections = {
  none: 'Not encrypted',
  key_on_disk: 'Key on the data disk',
  key_elsewhere: 'Key stored separately',
  key_split: 'Key split among holders',
};

interface Status {
  protection: keyof typeof protections;
  summary: string;
  threshold: number;
  available: number;
  checked_at?: string;
  holders: { name: string; type: string; location: string; on_data_disk: boolean; offline: boolean; error?: string }[];
  keys: { id: string; active: boolean; store_bytes: number; index_bytes: number; raft_log_bytes: number }[];
  rotating: boolean;
  key_reminder?: string;
}

const warnIf = (warn: unknown, text: string) => (warn ? <span class="chip warn">{text}</span> : text);

export function Encryption() {
  const query = useEndpoint<Status>('encryption', {});
  const check = () => runAction('encryption', { probe: true }, 'Checked the key holders.').then(query.again);
  return (
    <Page title="Encryption at rest" description={query.answer?.summary} query={query}>
      {(s) =>
        s.protection === 'none' ? (
          <PropertyList all={{ Protection: warnIf(true, protections.none) }} />
        ) : (
          <>
            <PropertyList
              all={{
                Protection: warnIf(s.protection === 'key_on_disk', protections[s.protection]),
                'Key holders': warnIf(s.available < s.threshold, `${s.available} available, ${s.threshold} required`),
                'Last checked': formatDateTime(s.checked_at),
                'Saved key': warnIf(s.key_reminder, s.key_reminder ? 'Not verified' : 'Verified'),
              }}
            />
            <KeyHolders holders={s.holders} check={check} />
            <DataKeys {...s} />
          </>
        )
      }
    </Page>
  );
}

const KeyHolders = ({ holders, check }: { holders: Status['holders']; check: () => void }) => (
  <Card
    title="Key holders"
    beside={
      <button class="button little" onClick={check}>
        Check now
      </button>
    }
  >
    <Table
      of="Key holders"
      rows={holders}
      none={['key', 'No key holders.']}
      columns={[
        ['Name', (h) => h.name],
        ['Status', (h) => (h.error ? warnIf(!h.offline, h.offline ? 'Offline' : 'Unavailable') : 'Available')],
        ['Type', (h) => h.type],
        [
          'Location',
          (h) => (
            <>
              <code>{h.location}</code>
              {h.on_data_disk && <p class="small soft">Its secret is on the data disk.</p>}
            </>
          ),
          'long',
        ],
      ]}
    />
  </Card>
);

const DataKeys = ({ keys, rotating }: Status) => (
  <Card title="Data keys" beside={rotating && <span class="chip">Rotation in progress</span>}>
    <Table
      of="Data keys"
      rows={keys}
      none={['key', 'No data keys.']}
      columns={[
        ['ID', (k) => <code>{k.id}</code>],
        ['Status', (k) => (k.active ? 'Active' : 'Being replaced')],
        ['Store', (k) => formatBytes(k.store_bytes), 'num'],
        ['Search index', (k) => formatBytes(k.index_bytes), 'num'],
        ['Raft log', (k) => formatBytes(k.raft_log_bytes), 'num'],
      ]}
    />
  </Card>
);
