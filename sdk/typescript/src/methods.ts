// The types of API calls.

import type { Methods } from './types.gen.ts';

/** Method is the name of an API method, such as "Messages.Send". */
export type Method = keyof Methods;
/** Request is a method's request. */
export type Request<M extends Method> = Methods[M][0];
/** Reply is a method's response. */
export type Reply<M extends Method> = Methods[M][1];
/** Call invokes an API method. It rejects with a KithError. */
export type Call = <M extends Method>(method: M, request: Request<M>) => Promise<Reply<M>>;
