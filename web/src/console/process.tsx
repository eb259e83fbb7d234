// The running process: what it has logged, and how it is configured.

import { useSignal } from '@preact/signals';
import { useQuery } from './api.ts';
import { formatTimestamp, formatNumber } from './metrics.ts';
import { Card, Page, Table, Tabs, useFilter } from './components.tsx';

interface Line {
  time: string;
  times: number;
  level: string;
  msg: string;
}

const trouble: Record<string, string> = { WARN: 'warn', ERROR: 'bad' };

const details = ({ time: _time, times: _times, level: _level, msg: _msg, ...more }: Line) =>
  Object.entries(more)
    .map(([key, value]) => `${key}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
    .join('  ');

export function Log() {
  const [[filter, has], which] = [useFilter(), useSignal('all')];
  const only = which.value;
  return (
    <Page
      title="Log"
      says="The latest 1,000 lines since the server started, the last one first."
      asked={useQuery<{ lines: Line[] }>('log', {}, () => 2000)}
    >
      {({ lines }) => (
        <>
          <div class="asks">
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
              of="Log"
              rows={lines.filter((l) => has(l) && (only === 'all' || trouble[l.level])).reverse()}
              none={['file', lines.length ? 'No line matches.' : 'Nothing was logged.']}
              columns={[
                ['When', (l) => formatTimestamp(l.time)],
                ['Level', (l) => <span class={`chip ${trouble[l.level] ?? ''}`}>{l.level.toLowerCase()}</span>],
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
      says="What is in effect, without secrets. To change it, edit the file and send the server SIGHUP; what needs a restart is marked here."
      asked={useQuery<{ settings: Setting[] }>('configuration', {})}
    >
      {({ settings }) => (
        <>
          <div class="asks">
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
              none={['search', 'No setting matches.']}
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
                      {s.next && <p class="small hot">after a restart: {s.next}</p>}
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
