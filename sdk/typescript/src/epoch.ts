import type { Method } from './methods.ts';
import { epochMethods } from './tables.gen.ts';

/** withEpoch adds the epoch in which a request's seqs were read, unless it has one or its method accepts none. */
export function withEpoch<R extends object>(method: Method, request: R, epoch: string | undefined): R {
  return epoch && epochMethods.has(method) && !(request as { epoch?: string }).epoch ? { ...request, epoch } : request;
}

/** withoutLocalTargets removes the field that only the encryption engine reads. See `targets` in OutboxItem. */
export function withoutLocalTargets<R extends object>(request: R): R {
  if (!('local_targets' in request)) return request;
  const { local_targets: _, ...rest } = request;
  return rest as R;
}
