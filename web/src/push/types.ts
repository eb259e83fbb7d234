/** PushPayload is the server's PushNotification. No method returns it, so it is not among the generated types. */
export interface PushPayload {
  type: 'show' | 'retract';
  tag: string;
  conversation_id: number;
  seq?: number;
  post?: number;
  title?: string;
  body?: string;
  badge?: number;
  silent?: boolean;
}

/**
 * LockName names the lock under which the worker and the pages show or list notifications. A take-back must find what came just before
 * it, and Chromium forgets a notification if the list is read while it is being shown. It is a type, because the worker shares no code.
 */
export type LockName = 'kith-notifications';
