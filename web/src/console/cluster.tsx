// The nodes of a cluster, as this one sees them.

import { Icon } from '../ui/icons.tsx';
import { useQuery } from './api.ts';
import { formatBytes, formatDuration, formatDateTime, formatNumber } from './metrics.ts';
import { Card, PropertyList, Page, Table } from './components.tsx';

interface Node {
  name: string;
  address: string;
  role: string;
  running: boolean;
  away_ms?: number;
  problem?: string;
  ready: boolean;
  behind: number;
  ahead_ms: number;
  version: string;
  connections: number;
  free_bytes: number;
  backup?: string;
}
interface Status {
  node: string;
  leader?: string;
  nodes: Node[];
  spare: number;
  verdict: string;
}

const State = ({ running, ready, away_ms = 0 }: Node) => (
  <span class={`chip ${ready ? 'good' : running ? 'warn' : 'bad'}`}>
    {ready ? 'ready' : running ? 'not ready' : `away for ${formatDuration(away_ms)}`}
  </span>
);

/** Of a node that is away the server has what it heard last, which would mislead. */
const ifRunning = (cell: (n: Node) => string) => (n: Node) => (n.running ? cell(n) : '–');

/** The warnings are notices of this page, so Page shows them. */
export const Cluster = () => (
  <Page
    title="Cluster"
    says="Each node has all data. A cluster works while most of its nodes with a vote do."
    asked={useQuery<Status>('cluster', undefined, () => 1000)}
  >
    {({ node, leader, nodes, spare, verdict }) =>
      nodes.length ? (
        <>
          <PropertyList
            all={{ Safety: verdict, Leader: leader ?? 'none', 'Spare nodes': Math.max(0, spare), 'Seen from': node }}
          />
          <Card>
            <Table
              of="Nodes"
              rows={nodes}
              none={['globe', '']}
              columns={[
                ['Node', (n) => n.name],
                ['State', State],
                ['Role', (n) => (n.role === 'leader' ? <b>leader</b> : n.role)],
                ['Entries behind', ifRunning((n) => formatNumber(n.behind)), 'num'],
                ['Clients', ifRunning((n) => formatNumber(n.connections)), 'num'],
                ['Free', ifRunning((n) => formatBytes(n.free_bytes)), 'num'],
                ['Clock ahead', ifRunning((n) => `${n.ahead_ms} ms`), 'num'],
                ['Version', (n) => n.version || '–'],
                ['Backup', (n) => formatDateTime(n.backup)],
                ['Address', (n) => n.address],
              ]}
            />
            {nodes.map(
              (n) =>
                !n.running &&
                n.problem && (
                  <p key={n.name} class="small soft">
                    <b>{n.name}:</b> {n.problem}
                  </p>
                ),
            )}
          </Card>
        </>
      ) : (
        <Card>
          <div class="nothing">
            <Icon name="globe" />
            <p>
              <b>{verdict}</b>
            </p>
            <p class="soft">
              Three nodes survive the loss of one. This server goes on serving while it grows. Run this on its machine,
              with the address at which the others reach it:
            </p>
            <code>kith cluster invite --listen 10.0.0.1:8004</code>
          </div>
        </Card>
      )
    }
  </Page>
);
