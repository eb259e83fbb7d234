// The log and configuration pages.

import { useSignal } from '@preact/signals';
import { useEndpoint } from './api.ts';
import { formatTimestamp, formatNumber } from './metrics.ts';
import { Card, Page, Table, Tabs, useFilter } from './components.tsx';

interface Line {
  time: string;
  times: number;
  level: string;
  msg: string;
}

const problem: Record<string, string> = { WARN: 'warn', ERROR: 'bad' };

const details = ({ time: _time, times: _times, level: _level, msg: _msg, ...more }: Line) =>
  Object.entries(more)
    .map(([key, value]) => `${key}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
    .join('  ');

export function Log() {
  const [[filter, has], which] = [useFilter(), useSignal('all')];
  const only = which.value;
  return (
    <Page
      title="Logs"
      description="The last 1,000 log lines since startup, newest first."
      query={useEndpoint<{ lines: Line[] }>('log', {}, () => 2000)}
    >
      {({ lines }) => (
        <>
          <div class="action-group">
            {filter}
            <Tabs
              all={{ all: 'All', trouble: 'Warnings and errors' }}
              now={only}
              choose={(w) => {
                which.value = w;
              }}
            />
          </div>
          <Card>
            <Table
              of="Logs"
              rows={lines.filter((l) => has(l) && (only === 'all' || problem[l.level])).reverse()}
              none={['file', lines.length ? 'No matching lines.' : 'No logs yet.']}
              columns={[
                ['Time', (l) => formatTimestamp(l.time)],
                ['Level', (l) => <span class={`chip ${problem[l.level] ?? ''}`}>{l.level.toLowerCase()}</span>],
                [
                  'Message',
                  (l) => (
                    <>
                      {l.msg} {l.times > 1 && <span class="chip">{formatNumber(l.times)} times</span>}
                      <p>
                        <code class="lines soft">{details(l)}</code>
                      </p>
                    </>
                  ),
                  'long',
                ],
              ]}
            />
          </Card>
        </>
      )}
    </Page>
  );
}

interface Setting {
  key: string;
  value: string;
  default?: string;
  next?: string;
  about?: string;
}

export function Configuration() {
  const [[filter, has], which] = [useFilter(), useSignal('all')];
  const only = which.value;
  return (
    <Page
      title="Configuration"
      description="Current settings, with secrets hidden. To change one, edit the configuration file and send SIGHUP to the server. Changes that require a restart are marked."
      query={useEndpoint<{ settings: Setting[] }>('configuration', {})}
    >
      {({ settings }) => (
        <>
          <div class="action-group">
            {filter}
            <Tabs
              all={{ all: 'All', changed: 'Changed' }}
              now={only}
              choose={(w) => {
                which.value = w;
              }}
            />
          </div>
          <Card>
            <Table
              of="Settings"
              rows={settings.filter((s) => has(s) && (only === 'all' || s.default || s.next))}
              none={['search', 'No matching settings.']}
              columns={[
                [
                  'Setting',
                  (s) => (
                    <>
                      {s.key}
                      <p class="small soft">{s.about}</p>
                    </>
                  ),
                  'long',
                ],
                [
                  'Value',
                  (s) => (
                    <>
                      <code>{s.value}</code>
                      {s.default && <p class="small faint">default: {s.default}</p>}
                      {s.next && <p class="small hot">after restart: {s.next}</p>}
                    </>
                  ),
                  'long',
                ],
              ]}
            />
          </Card>
        </>
      )}
    </Page>
  );
}
