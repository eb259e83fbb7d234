// A chart of message throughput and latency, annotated with restarts and backups.

import { useSignal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import {
  formatDate,
  formatTimestamp,
  formatDuration,
  formatTime,
  formatNumber,
  roundStep,
  lineSegments,
  type Metric,
  type MetricHistory,
} from './metrics.ts';

/** The plot height, margins and label width, in pixels. */
const [height, side, above, below, labelRoom] = [220, 44, 24, 26, 110];
const rules = [0, 1, 2, 3];

const highest = (past: MetricHistory, figure: Metric) => Math.max(0, ...past.points.map((p) => p.figures[figure] ?? 0));

/** line returns an SVG path. The trailing h0 makes a single point visible as a dot. */
const line = (run: number[][]) => `M${run.map((p) => p.map((n) => n.toFixed(1)).join(' ')).join('L')}h0`;

export function Chart({ past, until }: { past: MetricHistory; until: string }) {
  const [box, full, pointer] = [useRef<SVGSVGElement>(null), useSignal(900), useSignal<number | undefined>(undefined)];
  useLayoutEffect(() => {
    const sizes = new ResizeObserver(() => {
      full.value = box.current!.clientWidth;
    });
    sizes.observe(box.current!);
    return () => sizes.disconnect();
  }, []);
  const [to, width] = [Date.parse(until), full.value - 2 * side];
  const min = (to - Date.parse(past.from)) / 10; // Zoom in up to 10x if the history is short.
  const from = Math.min(to - min, ...[...past.points, ...past.marks].map((p) => Date.parse(p.at)));
  const x = (at: number | string) => ((new Date(at).getTime() - from) / (to - from)) * width;
  const [rate, time] = (['messages_per_second', 'send_ms'] as const).map((figure) => {
    const step = roundStep(highest(past, figure) / 3);
    return {
      step,
      runs: lineSegments(past, figure).map((run) => run.map(([at, value]) => [x(at), height * (1 - value / step / 3)])),
    };
  });
  const ticks = width > 6 * labelRoom ? 6 : 2;
  const off = (at: string) => Math.abs(x(at) - pointer.value!);
  const near = past.points.filter((p) => off(p.at) < side).sort((a, b) => off(a.at) - off(b.at))[0];
  return (
    <section class="card chart">
      <header>
        <h2 class="grow">
          {near
            ? `${formatTimestamp(near.at)} · disk ${formatNumber(near.figures.disk_ms)} ms · ${formatNumber(near.figures.cores_used)} cores`
            : 'Throughput and latency'}
        </h2>
        <span class="key a">{near && formatNumber(near.figures.messages_per_second)} messages/s</span>
        <span class="key b">{near && formatNumber(near.figures.send_ms)} ms, p99</span>
      </header>
      <svg
        ref={box}
        height={above + height + below}
        role="img"
        aria-label={`Peak throughput ${formatNumber(highest(past, 'messages_per_second'))} messages per second; peak p99 latency ${formatNumber(highest(past, 'send_ms'))} ms`}
        onPointerMove={(e) => {
          pointer.value = e.clientX - box.current!.getBoundingClientRect().left - side;
        }}
        onPointerLeave={() => {
          pointer.value = undefined;
        }}
      >
        <g transform={`translate(${side} ${above})`}>
          {rules.map((n) => (
            <g transform={`translate(0 ${height * (1 - n / 3)})`}>
              <path class="grid" d={`M0 0h${width}`} />
              <text x={-8} y={4} text-anchor="end">
                {formatNumber(n * rate!.step)}
              </text>
              <text x={width + 8} y={4}>
                {formatNumber(n * time!.step)}
              </text>
            </g>
          ))}
          {Array.from({ length: ticks + 1 }, (_, n) => (
            <text x={(n * width) / ticks} y={height + 20} text-anchor="middle">
              {(past.step_seconds > 3600 ? formatDate : formatTime)(from + (n * (to - from)) / ticks)}
            </text>
          ))}
          <Annotations marks={past.marks} x={x} />
          <path class="area" d={rate!.runs.map((run) => `${line(run)}V${height}H${run[0]![0]}Z`).join('')} />
          <path class="a" d={rate!.runs.map(line).join('')} />
          <path class="b" d={time!.runs.map(line).join('')} />
          {near && <path class="cursor" d={`M${x(near.at)} 0v${height}`} />}
        </g>
      </svg>
    </section>
  );
}

/** Annotations marks restarts and backups. Marks that are close together share a label. */
function Annotations({ marks, x }: { marks: MetricHistory['marks']; x: (at: string) => number }) {
  const groups: MetricHistory['marks'][] = [];
  for (const m of marks) {
    if (groups.length && x(m.at) - x(groups.at(-1)![0]!.at) < labelRoom) groups.at(-1)!.push(m);
    else groups.push([m]);
  }
  const name = (m: MetricHistory['marks'][0]) => (m.what === 'start' ? 'Start' : 'Backup');
  const whole = (m: MetricHistory['marks'][0]) => (m.took_ms ? `${name(m)}, ${formatDuration(m.took_ms)}` : name(m));
  return groups.map((group) => (
    <g class="note">
      <title>{group.map((m) => `${formatTimestamp(m.at)}: ${whole(m)} (${m.name})`).join('\n')}</title>
      <path d={group.map((m) => `M${x(m.at)} -6V${m.what === 'start' || group.length < 4 ? height : 4}`).join('')} />
      <text x={x(group[0]!.at)} y={-11} text-anchor="middle">
        {group.length === 1 ? whole(group[0]!) : [...new Set(group.map(name))].join(', ')}
      </text>
    </g>
  ));
}

/** Sparkline plots the last 40 values of a metric on a scale that starts at zero. */
export function Sparkline({ past, figure }: { past: MetricHistory; figure: Metric }) {
  const values = lineSegments(past, figure)
    .flat()
    .slice(-40)
    .map(([, value]) => value);
  const top = Math.max(...values) || 1;
  return (
    values.length > 1 && (
      <svg class="spark" viewBox="0 0 96 28" preserveAspectRatio="none" aria-hidden="true">
        <path d={line(values.map((v, i) => [(96 * i) / (values.length - 1), 26 - (24 * v) / top]))} />
      </svg>
    )
  );
}
