// Connects the SDK's encryption plugin to the native module, SQLite and the phone's key storage.

import { fromBase64, toBase64 } from '@kith/sdk/base64';
import * as sdk from '@kith/sdk/react-native/encryption';
import { requireNativeModule } from 'expo';
import { getRandomValues } from 'expo-crypto';
import * as SecureStore from 'expo-secure-store';
import * as SQLite from 'expo-sqlite';

/** EncryptionOptions configure the plugin. */
export interface EncryptionOptions {
  /** Separates the stores of different servers. The default is "kith". Never change it. */
  name?: string;
}

const keyItem = 'kith-encryption-key';
const keyLength = 32;

/** A push preview needs the key while the phone is locked. No backup may copy it to another phone. */
const keyOptions = { keychainAccessible: SecureStore.AFTER_FIRST_UNLOCK_THIS_DEVICE_ONLY };

async function loadKey(): Promise<Uint8Array> {
  const stored = await SecureStore.getItemAsync(keyItem, keyOptions);
  if (stored) return fromBase64(stored);
  const key = getRandomValues(new Uint8Array(keyLength));
  await SecureStore.setItemAsync(keyItem, toBase64(key), keyOptions);
  return key;
}

/** Concurrent callers share one load, so that they cannot create two keys. */
let loadingKey: Promise<Uint8Array> | undefined;

const toSdkOptions = ({ name = 'kith' }: EncryptionOptions): sdk.EncryptionOptions => ({
  module: requireNativeModule<sdk.EngineModule>('KithEncryption'),
  sqlite: SQLite,
  name,
  getKey: () => (loadingKey ??= loadKey().finally(() => (loadingKey = undefined))),
});

/** createEncryption returns the plugin. It throws in Expo Go and in browsers, which lack the native module. */
export const createEncryption = (options: EncryptionOptions = {}) => sdk.createEncryption(toSdkOptions(options));

/** previewMessage decrypts the message of a push notification, without a client. */
export const previewMessage = (request: sdk.PreviewRequest & EncryptionOptions) =>
  sdk.previewMessage(toSdkOptions(request), request);
