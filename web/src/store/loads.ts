// The queries on screen that have nothing to show yet.

import { signal } from '@preact/signals';

export interface Load {
  /** Set if the request has failed. */
  retry?: () => unknown;
}

/** unfinishedLoads lists the loads that are slow or have failed. */
export const unfinishedLoads = signal<readonly Load[]>([]);
