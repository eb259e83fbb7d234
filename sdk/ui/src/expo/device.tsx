// Storage, randomness and the keyboard on iOS and Android. See device.web.tsx for browsers.

import type { Storage } from '@kith/sdk';
import { sqliteStorage } from '@kith/sdk/react-native';
import { getRandomValues } from 'expo-crypto';
import * as SecureStore from 'expo-secure-store';
import * as SQLite from 'expo-sqlite';
import type { ComponentType, ReactNode } from 'react';
import { KeyboardAvoidingView, KeyboardProvider } from 'react-native-keyboard-controller';
import type { Platform } from '../platform.js';
import { pickFile, pickPhoto, saveFile, takePhoto } from './pickers.js';

// Hermes has no Web Crypto, which the SDK needs for request IDs.
globalThis.crypto ??= {} as Crypto;
globalThis.crypto.getRandomValues ??= getRandomValues as Crypto['getRandomValues'];

export const openStorage = (name: string): Promise<Storage> => sqliteStorage(SQLite, `${name}.db`);

let lastOperation: Promise<unknown> = Promise.resolve();

function inOrder<T>(operation: () => Promise<T>): Promise<T> {
  const result = lastOperation.then(operation, operation);
  lastOperation = result;
  return result;
}

/**
 * credentialStorage returns a storage for `KithAuth`, in the iOS Keychain or encrypted with the Android Keystore.
 * Browsers use IndexedDB. Use a different name for each server. It may contain letters, digits, `.`, `-` and `_`.
 */
export function credentialStorage(name = 'kith-credentials'): Storage {
  // A refresh token that a backup copied to another phone would be used twice, which signs the device out.
  const options = { keychainAccessible: SecureStore.AFTER_FIRST_UNLOCK_THIS_DEVICE_ONLY };
  // All entries share one item, which makes a write atomic.
  const load = async (): Promise<Record<string, unknown>> =>
    JSON.parse((await SecureStore.getItemAsync(name, options)) ?? '{}');
  return {
    read: (prefix) =>
      inOrder(async () => new Map(Object.entries(await load()).filter(([key]) => key.startsWith(prefix)))),
    write: (changes) =>
      inOrder(async () => {
        const entries = { ...(await load()), ...Object.fromEntries(changes) };
        await SecureStore.setItemAsync(name, JSON.stringify(entries), options);
      }),
  };
}

export const KeyboardRoot: ComponentType<{ children: ReactNode }> = KeyboardProvider;

export const devicePlatform: Partial<Platform> = {
  pickPhoto,
  takePhoto,
  pickFile,
  saveFile,
  KeyboardView: (props) => <KeyboardAvoidingView automaticOffset {...props} behavior="padding" />,
};
