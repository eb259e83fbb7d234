/** PushPayload is the server's PushNotification. No method returns it, so it is not among the generated types. */
export interface PushPayload {
  type: 'show' | 'retract';
  tag: string;
  conversation_id: number;
  seq?: number;
  post?: number;
  user_id?: string;
  title?: string;
  body?: string;
  badge?: number;
  silent?: boolean;
}

/**
 * LockName is the Web Lock that serializes showing and listing notifications. Without it, a retraction
 * could miss its notification, and Chromium loses a notification if the list is read while it is being
 * shown. It is a type because the service worker shares no runtime code with the app.
 */
export type LockName = 'kith-notifications';
