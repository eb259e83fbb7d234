// The unsent voice recording of each chat. Only this file is in the initial bundle.

import { perConversation } from '../../store/per-conversation.ts';
import type { Recording } from './recording.ts';

export const recordingIn = perConversation<Recording | undefined>(undefined);
