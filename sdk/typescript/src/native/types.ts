// The types that the entry points for Node.js and React Native export.

export type { CommonEncryption, ReadableFile } from '../encryption/common.ts';
export type {
  ChatState,
  DeviceState,
  Evidence,
  Safety,
  SearchHit,
  SearchQuery,
  SendBlock,
  Trust,
} from '../encryption/engine/api.ts';
export type { EngineMethods } from './exchange.ts';
export type { BackupResult, NativeEncryption } from './plugin.ts';
export type { PreviewRequest } from './preview.ts';
