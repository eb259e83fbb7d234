// Metric types and formatters. An unknown value is shown as a dash, never as 0.

import { dateTimeFormat, localeFor } from '../../i18n/locale.ts';

import { signal } from '@preact/signals';

export type Metric =
  | 'connected'
  | 'messages_per_second'
  | 'send_ms'
  | 'disk_ms'
  | 'calls_waiting'
  | 'cores_used'
  | 'cores'
  | 'memory_bytes'
  | 'free_bytes'
  | 'store_bytes'
  | 'file_bytes'
  | 'relay_calls'
  | 'relay_allocations'
  | 'relay_mbit'
  | 'relay_drops';
export type Metrics = Partial<Record<Metric, number>>;
export interface Point {
  at: string;
  figures: Metrics;
}
export interface MetricHistory {
  from: string;
  step_seconds: number;
  points: Point[];
  marks: { at: string; what: 'start' | 'backup'; name: string; took_ms?: number }[];
}

export interface Report {
  server: {
    name: string;
    version: string;
    started: string;
    tenants: string[];
    profiles: string[];
    socket: string;
    mailbox: boolean;
  };
  at: string;
  notices: { what: string; why: string; page?: string; tenant?: string; since?: string }[];
  now: Metrics;
  budget_ms: number;
  dead_letters: number;
  methods: { name: string; calls: number; refused: number; p50_ms: number; p99_ms: number }[];
  chart: MetricHistory;
}

/** The latest overview report. Pages render only after it has loaded. */
export const report = signal<Report>(undefined!);

export const formatNumber = (n?: number) =>
  n?.toLocaleString(undefined, { maximumFractionDigits: n < 1 ? 2 : n < 100 ? 1 : 0 }) ?? '–';
export const count = (n: number, what: string) => `${formatNumber(n)} ${what}${n === 1 ? '' : 's'}`;

/** size formats bytes in binary units, like the CLI and the configuration. */
export function size(n?: number): [value: string, unit: string] {
  const power = Math.min(4, Math.floor(Math.log2(n || 1) / 10));
  return n === undefined ? ['–', ''] : [formatNumber(n / 1024 ** power), ['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]!];
}
export const formatBytes = (n?: number) => size(n).join(' ');

export function formatDuration(ms: number) {
  const [length, unit] =
    (
      [
        [86_400_000, 'day'],
        [3_600_000, 'hour'],
        [60_000, 'minute'],
      ] as const
    ).find(([one]) => ms >= 2 * one) ?? [];
  return length
    ? count(Math.floor(ms / length), unit!)
    : ms < 1000
      ? `${formatNumber(ms)} ms`
      : `${Math.round(ms / 1000)} s`;
}

function written(how: Intl.DateTimeFormatOptions) {
  const format = dateTimeFormat(localeFor('en'), how);
  return (at?: string | number) => (at ? format.format(new Date(at)) : '–');
}
export const formatDateTime = written({ dateStyle: 'medium', timeStyle: 'short' });
export const formatTimestamp = written({
  day: 'numeric',
  month: 'short',
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
});
export const formatTime = written({ timeStyle: 'short' });

const hour = 3_600_000;

/** formatHour formats a time that the server stores only to the hour, as a range. */
export const formatHour = (at?: string): string =>
  at ? `${formatDateTime(at)}–${formatTime(Date.parse(at) + hour)}` : '–';
export const formatDate = written({ day: 'numeric', month: 'short' });
/** formatDay formats a time that the server has rounded to a UTC day. */
export const formatDay = written({ dateStyle: 'medium', timeZone: 'UTC' });

/**
 * lineSegments splits a metric's history into continuous segments, breaking at restarts and missing
 * values.
 */
export function lineSegments({ points, marks }: MetricHistory, figure: Metric): [at: number, value: number][][] {
  const starts = marks.filter((m) => m.what === 'start').map((m) => Date.parse(m.at));
  const all: [number, number][][] = [];
  let last: number | undefined;
  for (const p of points) {
    const [at, value] = [Date.parse(p.at), p.figures[figure]];
    if (value !== undefined) {
      if (last === undefined || starts.some((s) => s >= last! && s < at)) all.push([]);
      all.at(-1)!.push([at, value]);
    }
    last = value === undefined ? undefined : at;
  }
  return all;
}

/** roundStep rounds n up to 1, 2, 3 or 5 times a power of ten. */
export function roundStep(n: number) {
  const power = 10 ** Math.floor(Math.log10(n || 1));
  return [1, 2, 3, 5, 10].find((m) => m * power >= n)! * power;
}
