// Hooks for the state of the encryption plugin.

import type { KithError } from '@kith/sdk';
import type { ChatState, CommonEncryption, DeviceState } from '@kith/sdk/encryption';
import { useKith, useSignal } from '@kith/sdk/react';
import { createContext, useCallback, useContext, useState } from 'react';

export const EncryptionContext = createContext<CommonEncryption | undefined>(undefined);

/** useOptionalEncryption returns undefined if the provider has no `encryption`. */
export const useOptionalEncryption = () => useContext(EncryptionContext);

/** useEncryption returns the provider's `encryption`. It throws if there is none. */
export function useEncryption(): CommonEncryption {
  const encryption = useOptionalEncryption();
  if (!encryption) throw new Error('pass `encryption` to the provider');
  return encryption;
}

export const useDeviceState = (): DeviceState => useSignal(useOptionalEncryption()?.status) ?? 'unavailable';

export const useChatState = (chatId: number): ChatState | undefined =>
  useSignal(useOptionalEncryption()?.chats)?.get(chatId);

/** useCommand returns `run`, which runs a command and keeps its error, and whether one is running. */
export function useCommand() {
  const [state, setState] = useState<{ isBusy?: boolean; error?: KithError }>({});
  const run = useCallback((command: () => Promise<unknown>) => {
    setState({ isBusy: true });
    command().then(
      () => setState({}),
      (error) => setState({ error }),
    );
  }, []);
  return { ...state, run };
}

/** useReportError returns a function that passes an error of background work to the client's `onError`. */
export const useReportError = () => useKith().options.onError ?? console.error;
