/**
 * resampled splits audio levels into n buckets and returns the peak of each, normalized so that the
 * loudest is 1.
 */
export function resampled(levels: readonly number[], n: number): number[] {
  const edge = (i: number) => Math.floor((i * levels.length) / n);
  const bars = Array.from({ length: n }, (_, i) =>
    Math.max(0, ...levels.slice(edge(i), Math.max(edge(i) + 1, edge(i + 1)))),
  );
  const loudest = Math.max(...bars) || 1;
  return bars.map((bar) => bar / loudest);
}
