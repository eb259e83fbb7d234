// The messages between the native engine and its host, in Kith's JSON. Bytes are base64.
// sdk/engine/proto/kith/engine/v1 defines and documents them.

import type { Draft, Event, SyncedDialog } from '../types.ts';

export type Input =
  | { open: { id: number; user_id: string; store_key?: string; preview?: boolean } }
  | { request: { id: number; method: string; body: object; conversation_ids: number[] } }
  | { event: ChatEvent }
  | { connected: boolean }
  | { answer: Answer & { id: number } }
  | Record<string, never>;

export interface ChatEvent {
  conversation_id?: number;
  event: Event;
  signal?: boolean;
}

export interface Answer {
  error?: Failure;
  body?: unknown;
  rows?: Row[];
  data?: string;
  size?: number;
}

export interface Failure {
  code?: string;
  reason?: string;
  message?: string;
  params?: Record<string, string>;
}

export interface Row {
  key: string;
  value?: string;
}

export interface Outputs {
  outputs?: Output[];
  wake_at?: number;
}

export interface Output {
  id?: number;
  call?: { method: string; body?: object };
  read?: { prefix?: string };
  write?: { rows?: Row[] };
  file?: FileOperation;
  transfer?: Transfer;
  reply?: Reply;
  event?: ChatEvent;
  state?: DeviceStatus;
  chat?: ChatUpdate;
  error?: Failure;
}

export interface FileOperation {
  type: 'SIZE' | 'READ' | 'READ_SOURCE' | 'APPEND' | 'DELETE';
  name: string;
  offset?: number;
  size?: number;
  data?: string;
}

export interface Transfer {
  name: string;
  path: string;
  upload?: boolean;
  max_bytes?: number;
}

export interface Reply {
  id: number;
  body?: unknown;
  error?: Failure;
  pass?: boolean;
}

export interface DeviceStatus {
  state?: 'STARTING' | 'READY' | 'LOCKED' | 'UNAVAILABLE';
  recovery_key_unsaved?: boolean;
}

export interface ChatUpdate {
  status: ChatStatus;
  last?: Event;
  draft?: Draft;
  reload?: boolean;
  local?: SyncedDialog;
  removed?: boolean;
}

export interface ChatStatus {
  conversation_id: number;
  peer?: string;
  members?: string[];
  new_members?: string[];
  blocked?: string;
  blocked_by?: string[];
  can_allow_unencrypted?: boolean;
  secret?: boolean;
}

type Empty = Record<string, never>;
type UserRequest = { user_id: string };
type ChatRequest = { conversation_id: number };
type MessageRequest = { conversation_id: number; seq: number };
type DeviceLink = { link: string; code: string };
type FoundMessage = { conversation_id: number; message: Event<'MessageSent'> };
type SafetyNumber = { user_id: string; number: string; verified?: boolean; changed?: boolean };
type BackupResult = { messages?: number; files?: number; damaged_parts?: number; problem?: 'quota' | 'limit' };

/** EngineMethods has the request and the response of each method of the service Engine that apps can call. */
export interface EngineMethods {
  RecoveryKey: [Empty, { recovery_key: string }];
  ConfirmRecoveryKey: [Empty, Empty];
  Unlock: [{ recovery_key: string }, Empty];
  ResetIdentity: [Empty, Empty];
  RequestLink: [Empty, DeviceLink];
  ApproveLink: [DeviceLink, Empty];
  Safety: [UserRequest, SafetyNumber];
  SetVerified: [SafetyNumber, Empty];
  AcceptIdentity: [UserRequest, Empty];
  AcknowledgeMembers: [ChatRequest & { user_ids: string[] }, Empty];
  AllowUnencrypted: [ChatRequest, Empty];
  StartSecretChat: [UserRequest, ChatRequest];
  OpenMessage: [MessageRequest, Empty];
  Search: [{ text: string; conversation_id?: number; limit?: number }, { messages?: FoundMessage[] }];
  Evidence: [MessageRequest, { seq: number; payload: string; key?: string }];
  Preview: [MessageRequest, FoundMessage];
  BackUp: [{ days?: number }, BackupResult];
  Restore: [Empty, BackupResult];
}

/** EngineCall invokes a method of the service Engine. It rejects with a KithError. */
export type EngineCall = <M extends keyof EngineMethods>(
  method: M,
  request: EngineMethods[M][0],
) => Promise<EngineMethods[M][1]>;
