/** Problem is an error as the server sends it. See docs/api.md. */
export interface Problem {
  code?: string;
  reason?: string;
  detail?: string;
  params?: Record<string, string>;
}

/**
 * KithError is a failed operation. Branch on `code` or `reason`; `message` is only for display.
 * The code is one of the server's, or one of these:
 *
 * - `offline`: no response arrived. A command may have taken effect.
 * - `storage`: local storage is full or corrupt.
 * - `outbox_full`: the outbox has reached its limit.
 * - `expired`: an outbox item is too old to retry safely. It may have taken effect.
 * - `blocked`: an encrypted chat cannot send yet.
 */
export class KithError extends Error {
  override name = 'KithError';
  declare readonly code: string;
  declare reason?: string;
  declare params?: Record<string, string>;

  constructor(code: string, message: string, details?: Pick<Problem, 'reason' | 'params'> & { cause?: unknown }) {
    super(message);
    Object.assign(this, details, { code });
  }

  /** retryable is true if the same request can succeed later. */
  get retryable(): boolean {
    return ['offline', 'blocked', 'exhausted', 'overloaded', 'unknown'].includes(this.code);
  }
}

/** isUnreachable reports whether a request needs a part of the cluster that is down. Other chats may still work. */
export const isUnreachable = (error: unknown) => (error as KithError).reason === 'cluster_unreachable';

/** fromProblem converts a server error to a KithError. */
export const fromProblem = ({ code = '', detail = '', reason, params }: Problem) =>
  new KithError(code, detail, { reason, params });
