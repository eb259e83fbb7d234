// The status of the cluster's replica sets, nodes and gateways, as seen by the current node.

import { Icon } from '../../ui/icons.tsx';
import { useEndpoint } from './api.ts';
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
interface ReplicaSet {
  id: number;
  shards: string;
  leader?: string;
  nodes: Node[];
  spare: number;
  splitting: boolean;
  load?: { commands_per_second: number; cpu_percent: number; store_bytes: number };
  advice?: string;
}
interface Gateway {
  name: string;
  invitation: string;
  ready: boolean;
  feed: string;
  connections: number;
  capacity: number;
  version: string;
}
interface Status {
  node: string;
  sets: ReplicaSet[];
  gateways: Gateway[];
  gateway_invitations: unknown[];
  spare: number;
  verdict: string;
}

const State = ({ running, ready, away_ms = 0 }: Pick<Node, 'running' | 'ready' | 'away_ms'>) => (
  <span class={`chip ${ready ? 'good' : running ? 'warn' : 'bad'}`}>
    {ready ? 'ready' : running ? 'not ready' : away_ms ? `down for ${formatDuration(away_ms)}` : 'down'}
  </span>
);

/** ifRunning shows a dash for a node that is down, because its last reported values are stale. */
const ifRunning = (cell: (n: Node) => string) => (n: Node) => (n.running ? cell(n) : '–');

function SetState({ spare, leader, splitting }: ReplicaSet) {
  if (spare < 0) return <span class="chip bad">no majority</span>;
  if (!leader) return <span class="chip warn">no leader</span>;
  return splitting ? <span class="chip warn">splitting</span> : <span class="chip good">ready</span>;
}

const Sets = ({ rows }: { rows: ReplicaSet[] }) => (
  <Card title="Replica sets">
    <Table
      of="Replica sets"
      rows={rows}
      none={['globe', '']}
      columns={[
        ['Set', (s) => `Set ${s.id}`],
        ['Status', SetState],
        ['Shards', (s) => s.shards.replace('-', '–')],
        ['Leader', (s) => s.leader ?? '–'],
        ['Spare nodes', (s) => Math.max(0, s.spare), 'num'],
        ['Commands/s', ({ load }) => (load ? formatNumber(Math.round(load.commands_per_second)) : '–'), 'num'],
        ['Leader CPU', ({ load }) => (load ? `${load.cpu_percent}%` : '–'), 'num'],
        ['Store', ({ load }) => (load ? formatBytes(load.store_bytes) : '–'), 'num'],
      ]}
    />
    {rows.map(
      (s) =>
        s.advice && (
          <p key={s.id} class="small">
            <b>{s.advice}</b>
          </p>
        ),
    )}
    {rows.every((s) => s.load && !s.advice && !s.splitting) && (
      <p class="small soft">No split is needed at the current load.</p>
    )}
  </Card>
);

const Nodes = ({ title, nodes }: { title: string; nodes: Node[] }) => (
  <Card title={title}>
    <Table
      of={title}
      rows={nodes}
      none={['globe', '']}
      columns={[
        ['Node', (n) => n.name],
        ['Status', State],
        ['Role', (n) => (n.role === 'leader' ? <b>leader</b> : n.role)],
        ['Lag (entries)', ifRunning((n) => formatNumber(n.behind)), 'num'],
        ['Clients', ifRunning((n) => formatNumber(n.connections)), 'num'],
        ['Free disk', ifRunning((n) => formatBytes(n.free_bytes)), 'num'],
        ['Clock offset', ifRunning((n) => `${n.ahead_ms} ms`), 'num'],
        ['Version', (n) => n.version || '–'],
        ['Last backup', (n) => formatDateTime(n.backup)],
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
);

const Gateways = ({ rows }: { rows: Gateway[] }) => (
  <Card title="Gateways">
    <Table
      of="Gateways"
      rows={rows}
      none={['globe', 'No gateway is connected. Start one with kith gateway.']}
      columns={[
        ['Gateway', (g) => g.name],
        ['Status', (g) => <State running ready={g.ready} />],
        ['Clients', (g) => `${formatNumber(g.connections)} of ${formatNumber(g.capacity)}`, 'num'],
        ['Feed node', (g) => g.feed || '–'],
        ['Version', (g) => g.version || '–'],
        ['Invitation', (g) => g.invitation],
      ]}
    />
  </Card>
);

/** Cluster lists the sets, the nodes and the gateways. Cluster warnings arrive as notices, which Page renders. */
export const Cluster = () => (
  <Page
    title="Cluster"
    description="Every node stores all data of its replica set. A set is available while a majority of its voters are up."
    query={useEndpoint<Status>('cluster', undefined, () => 1000)}
  >
    {({ node, sets, gateways, gateway_invitations, spare, verdict }) =>
      sets.length ? (
        <>
          <PropertyList all={{ Health: verdict, 'Spare nodes': Math.max(0, spare), 'Current node': node }} />
          <Sets rows={sets} />
          {sets.map((s) => (
            <Nodes key={s.id} title={sets.length > 1 ? `Nodes of set ${s.id}` : 'Nodes'} nodes={s.nodes} />
          ))}
          {gateway_invitations.length > 0 && <Gateways rows={gateways} />}
        </>
      ) : (
        <Card>
          <div class="empty-state">
            <Icon name="globe" />
            <p>
              <b>{verdict}</b>
            </p>
            <p class="soft">
              A three-node cluster tolerates one node failure. To add a node without downtime, run this on the server,
              using an address that other nodes can reach:
            </p>
            <code>kith cluster invite --listen 10.0.0.1:8004</code>
          </div>
        </Card>
      )
    }
  </Page>
);
