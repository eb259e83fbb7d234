// Whether this device has encrypted messages, which the server cannot restore or export.

import { computed } from '@preact/signals';
import { hasEngineStore, isEncrypted } from './encrypted.ts';
import { chatStates, deviceState } from './encryption.ts';
import { dialogs } from './state.ts';

export const hasEncryptedChats = computed(() => [...dialogs.value.keys()].some(isEncrypted));

/** mayHoldHistory reports whether this device may have encrypted messages, also of chats that the user has left. */
export const mayHoldHistory = () => chatStates.value.size > 0 || (deviceState.value === 'starting' && hasEngineStore());
