// Opens and closes the client, and tells it about the app's state and the network.

import { KithClient, KithError, randomId, type ClientOptions } from '@kith/sdk';
import type { CommonEncryption } from '@kith/sdk/encryption';
import { addNetworkStateListener, getNetworkStateAsync, type NetworkState } from 'expo-network';
import { useCallback, useEffect, useRef, useState } from 'react';
import { AppState, Platform } from 'react-native';
import { credentialStorage, openStorage } from './device';

/** ConnectionOptions identify the server and the user. Set `getToken` or `auth`. */
export interface ConnectionOptions extends Pick<ClientOptions, 'url' | 'auth' | 'onError'> {
  /** The signed-in user. Changing it, or `url`, opens a new client. */
  userId: string;
  /**
   * Fetches a token from your backend. Put `deviceId`, which is random and stays the same for this installation, into
   * the token's `device` claim. Errors are retried, except a KithError with the code `unauthorized`.
   */
  getToken?(deviceId: string): Promise<string>;
  /** Turns on end-to-end encryption. Create the plugin outside your components. It is read when the client opens. */
  encryption?: CommonEncryption;
  /** More options for `KithClient.open`. They are read when the client opens. */
  clientOptions?: Omit<ClientOptions, 'url' | 'userId' | 'token' | 'getToken' | 'auth' | 'onError' | 'storage'>;
}

export function reportError(client: Pick<ClientOptions, 'onError'>, cause: unknown): KithError {
  const error = cause instanceof KithError ? cause : new KithError('internal', String(cause), { cause });
  (client.onError ?? console.error)(error);
  return error;
}

const deviceIdKey = 'id';

async function loadDeviceId(): Promise<string> {
  const storage = credentialStorage('kith-device');
  try {
    const stored = (await storage.read(deviceIdKey)).get(deviceIdKey);
    if (typeof stored === 'string') return stored;
    const id = randomId();
    await storage.write([[deviceIdKey, id]]);
    return id;
  } finally {
    await storage.close?.();
  }
}

/** open reads the callbacks from `latest` at each call, so that they need not be memoized. */
async function open(storageName: string, latest: { current: ConnectionOptions }): Promise<KithClient> {
  const { url, userId, auth, getToken, encryption, clientOptions } = latest.current;
  const deviceId = getToken && (await loadDeviceId());
  const storage = await openStorage(storageName);
  try {
    return await KithClient.open({
      stayConnected: Platform.OS === 'web', // A hidden tab gets no push notifications.
      ...clientOptions,
      plugins: [...(clientOptions?.plugins ?? []), ...(encryption ? [encryption] : [])],
      url,
      userId,
      auth,
      storage,
      getToken: getToken && (() => (latest.current.getToken ?? getToken)(deviceId!)),
      onError: (error) => reportError(latest.current, error),
    });
  } catch (error) {
    await storage.close?.();
    throw error;
  }
}

/** followDevice passes changes of the app's state and the network to the client. It returns a function that stops. */
function followDevice(client: KithClient): () => void {
  client.setForeground(AppState.currentState !== 'background');
  const appState = AppState.addEventListener('change', (state) => {
    if (state !== 'inactive') client.setForeground(state === 'active');
  });

  let previous: NetworkState | undefined;
  getNetworkStateAsync().then(
    (state) => (previous ??= state),
    (error) => reportError(client.options, error),
  );
  const network = addNetworkStateListener((state) => {
    const hasChanged = previous && (!previous.isConnected || previous.type !== state.type);
    if (state.isConnected && hasChanged) client.reconnect();
    previous = state;
  });

  return () => {
    appState.remove();
    network.remove();
  };
}

/** Only one client may use a storage, so each waits until the previous one has closed. */
const lastClose = new Map<string, Promise<unknown>>();
const storagesInUse = new Set<string>();

interface ClientState {
  client?: KithClient;
  error?: KithError;
}

/**
 * useClient keeps a client open while the component is mounted. During `reopen`, it returns the previous client, so that
 * the screens keep their state. `url` and `userId` must not change.
 */
export function useClient(options: ConnectionOptions): ClientState & { reopen(): void } {
  const [state, setState] = useState<ClientState>({});
  const [attempt, setAttempt] = useState(0);
  const latest = useRef(options);
  useEffect(() => {
    latest.current = options;
  });

  useEffect(() => {
    const name = `kith-${latest.current.url.replace(/\/+$/, '').replace(/\W+/g, '-')}`;
    const fail = (cause: unknown) => setState({ error: reportError(latest.current, cause) });
    if (storagesInUse.has(name)) return fail(new KithError('invalid', 'only one ExpoChatProvider may be mounted'));
    storagesInUse.add(name);

    let isCanceled = false;
    let client: KithClient | undefined;
    let stopFollowing: (() => void) | undefined;
    const start = async () => {
      await lastClose.get(name);
      if (isCanceled) return;
      client = await open(name, latest);
      if (isCanceled) return;
      stopFollowing = followDevice(client);
      setState({ client });
    };
    const started = start().catch((error) => isCanceled || fail(error));

    return () => {
      isCanceled = true;
      stopFollowing?.();
      storagesInUse.delete(name);
      const closed = started.then(() => client?.close()).catch((error) => reportError(latest.current, error));
      lastClose.set(name, closed);
    };
  }, [attempt]);

  const reopen = useCallback(() => {
    setState(({ client }) => ({ client }));
    setAttempt((count) => count + 1);
  }, []);
  return { ...state, reopen };
}
