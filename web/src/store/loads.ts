// The queries and lazy screens that have nothing to show yet.

import { signal } from '@preact/signals';

export interface Load {
  /** Set if the request has failed. */
  retry?: () => unknown;
}

/** unfinishedLoads lists the loads that are slow or have failed. */
export const unfinishedLoads = signal<readonly Load[]>([]);

/** A load that takes longer than this many ms shows its progress. */
const progressDelay = 1000;

/** showLoad lists a failed load at once, and any other after a delay. It returns a function that removes the load. */
export function showLoad(load: Load): () => void {
  const show = () => {
    unfinishedLoads.value = [...unfinishedLoads.peek(), load];
  };
  const timer = setTimeout(show, load.retry ? 0 : progressDelay);
  return () => {
    clearTimeout(timer);
    if (unfinishedLoads.peek().includes(load))
      unfinishedLoads.value = unfinishedLoads.peek().filter((other) => other !== load);
  };
}
