// The search bar of each chat. Its state outlives the chat's screen, and is never persisted.

import { perConversation } from './per-conversation.ts';

export interface ChatSearch {
  query: string;
  wantsFocus?: boolean; // Set until the field has taken the focus.
}

/** chatSearch is undefined while a chat's search bar is closed. */
export const chatSearch = perConversation<ChatSearch | undefined>(undefined);

export function openChatSearch(conversation: number) {
  const search = chatSearch(conversation);
  search.value = { query: search.value?.query ?? '', wantsFocus: true };
}
