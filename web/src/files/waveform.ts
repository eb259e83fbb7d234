/** resampled returns n loudnesses from 0 to 1, the loudest of which is 1. Each is the loudest of those that it stands for. */
export function resampled(levels: readonly number[], n: number): number[] {
  const edge = (i: number) => Math.floor((i * levels.length) / n);
  const bars = Array.from({ length: n }, (_, i) =>
    Math.max(0, ...levels.slice(edge(i), Math.max(edge(i) + 1, edge(i + 1)))),
  );
  const loudest = Math.max(...bars) || 1;
  return bars.map((bar) => bar / loudest);
}
