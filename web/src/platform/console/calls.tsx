// The calls page: this node's relay traffic, and a check that the relay is reachable.

import { useEffect, useState } from 'preact/hooks';
import { Icon } from '../../ui/icons.tsx';
import { noPolling, tenant, useEndpoint } from './api.ts';
import { Card, Notice, Page, Table } from './components.tsx';
import { MetricTile } from './overview.tsx';
import { checkRelay, type RelayResult } from './relay-check.ts';

interface RelayStatus {
  external: boolean;
  private: boolean;
  max_mbit: number;
  ice_servers: (RTCIceServer & { urls: string[] })[];
}

const results: Record<RelayResult, [label: string, advice: string]> = {
  reachable: ['Reachable', 'Test data passed through the relay.'],
  unreachable: ['Unreachable', 'Open this port in the firewall, and check that the address leads to the relay.'],
  rejected: ['Rejected', 'The relay is full, the address leads to another server, or the TURN secret is wrong.'],
  no_data: ['No data', 'The relay responded, but didn’t forward packets. Check its bandwidth limit and peer rules.'],
  unsupported: ['Not checked', 'This browser has WebRTC turned off, or doesn’t accept the address.'],
};

const protocolOf = (url: string) => (url.startsWith('turns:') ? 'TLS' : url.endsWith('=tcp') ? 'TCP' : 'UDP');

export function Calls() {
  const query = useEndpoint<RelayStatus>('calls', { tenant: tenant.value }, noPolling);
  return (
    <Page
      title="Calls"
      description="The relay carries calls between devices that can’t connect directly or that hide their IP addresses. In a cluster, check each node in its own console."
      query={query}
    >
      {(status) => (
        <>
          {!status.external && (
            <div class="metrics">
              <MetricTile name="Calls" figure="relay_calls" unit="" hint="connected to this relay" />
              <MetricTile name="Allocations" figure="relay_allocations" unit="" hint="several per device" />
              <MetricTile
                name="Relay traffic"
                figure="relay_mbit"
                unit="Mbit/s"
                hint={`limit ${status.max_mbit} Mbit/s`}
              />
              <MetricTile name="Dropped packets" figure="relay_drops" unit="per second" hint="last 30 seconds" />
            </div>
          )}
          <Card
            title="Reachability from this browser"
            beside={
              <button class="button little" onClick={query.again}>
                Check again
              </button>
            }
          >
            <Table
              of="Relay addresses"
              rows={status.ice_servers.flatMap((server) => server.urls.map((url) => ({ server, url })))}
              none={['warn', 'No relay addresses.']}
              columns={[
                ['Address', ({ url }) => `${protocolOf(url)} ${url.replace(/^turns?:|\?.*/g, '')}`, 'long'],
                ['Result', (row) => <Check {...row} />, 'long'],
              ]}
            />
          </Card>
          {status.private && (
            <p class="banner">
              <Icon name="warn" />
              <Notice
                what="This is a local or private address"
                why="Users on the internet can’t reach it. On a public server, set public_url or calls.public_address."
              />
            </p>
          )}
        </>
      )}
    </Page>
  );
}

/** Check tests one of a server's URLs, and repeats the test when it gets new credentials. */
function Check({ server, url }: { server: RTCIceServer; url: string }) {
  const [result, setResult] = useState<RelayResult>();
  useEffect(() => {
    let current = true;
    setResult(undefined);
    void checkRelay({ ...server, urls: url }).then((r) => current && setResult(r));
    return () => {
      current = false;
    };
  }, [server, url]);
  return (
    <span role="status">
      {result ? (
        <>
          <span class={result === 'reachable' ? 'chip good' : 'chip bad'}>{results[result][0]}</span>{' '}
          {results[result][1]}
        </>
      ) : (
        'Checking…'
      )}
    </span>
  );
}
