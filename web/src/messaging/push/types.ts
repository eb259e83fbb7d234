/** PushPayload is the server's PushNotification. No method returns it, so it is not among the generated types. */
export interface PushPayload {
  type: 'show' | 'ring' | 'retract';
  tag: string;
  conversation_id: number;
  seq?: number;
  post?: number;
  user_id?: string;
  title?: string;
  body?: string;
  badge?: number;
  silent?: boolean;
  call_id?: number;
  video?: boolean;
  expires_at?: number;
  language?: 'en' | 'ru' | 'zh';
}

/** A CallAction is a click on a button of an incoming call's notification. */
export interface CallAction {
  answer: boolean;
  push: PushPayload;
}

/**
 * LockName is the Web Lock that serializes showing and listing notifications. Without it, a retraction
 * could miss its notification, and Chromium loses a notification if the list is read while it is being
 * shown. It is a type because the service worker shares no runtime code with the app.
 */
export type LockName = 'kith-notifications';
