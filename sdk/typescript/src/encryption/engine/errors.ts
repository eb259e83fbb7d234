// The engine's errors. They have the same codes and reasons as the server's.

/** Codes after which a retry can succeed. `blocked` means that a chat cannot send until its state changes. */
const temporaryCodes = new Set(['offline', 'exhausted', 'overloaded', 'unknown', 'blocked']);

export class EngineError extends Error {
  readonly code: string;
  readonly reason: string;
  constructor(code: string, reason = '', message = '') {
    super(message);
    this.code = code;
    this.reason = reason;
  }
}

/** FatalError means that the engine must be restarted, for example because memory and storage may disagree. */
export class FatalError extends Error {}

export const hasReason = (error: unknown, reason: string) => error instanceof EngineError && error.reason === reason;

/** isRefusal reports whether an error is a permanent failure of a request. */
export const isRefusal = (error: unknown): error is EngineError =>
  error instanceof EngineError && !temporaryCodes.has(error.code);

/** ignoreRefusal is a catch handler that rethrows everything except permanent failures. */
export function ignoreRefusal(error: unknown): undefined {
  if (!isRefusal(error)) throw error;
}
