import { kith } from './client.ts';

/** throttled rate-limits a query that an event triggers. Queued calls with the same key are coalesced. */
export const { throttled } = kith.state;
