// The types of the server's methods and events.

export type * from './types.gen.ts';
