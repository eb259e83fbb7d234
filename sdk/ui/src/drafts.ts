// Unsent text, by chat. It is kept in the user's storage, so it survives a restart, and signing out erases it.
// That storage is not encrypted, so an encrypted chat's draft stays in memory.

import { memoryStorage, type KithClient, type Storage } from '@kith/sdk';
import { useChat, useKith } from '@kith/sdk/react';
import { useEffect, useRef, useState } from 'react';
import { AppState } from 'react-native';

/** How long after the last keystroke a draft is stored, in ms. */
const saveDelay = 500;

const inMemory = new WeakMap<KithClient, Storage>();

function useDraftStorage(chatId: number): Storage {
  const client = useKith();
  if (!inMemory.has(client)) inMemory.set(client, memoryStorage());
  const isEncrypted = useChat(chatId)?.encrypted || client.core.encrypted.has(chatId); // A hidden chat is not listed.
  return isEncrypted ? inMemory.get(client)! : client.storage;
}

/** useDraft is like useState. `initial` applies unless there is a stored draft. Remount it for another chat. */
export function useDraft(chatId: number, initial = '') {
  const storage = useDraftStorage(chatId);
  const key = `ui-draft:${chatId}:`;
  const [text, setText] = useState(initial);
  const unsaved = useRef<{ text: string; timer: ReturnType<typeof setTimeout> }>(undefined);
  const hasChanged = useRef(false);

  function save() {
    if (!unsaved.current) return;
    clearTimeout(unsaved.current.timer);
    storage.write([[key, unsaved.current.text || undefined]]).catch(() => {}); // The text is still on screen.
    unsaved.current = undefined;
  }

  useEffect(() => {
    storage.read(key).then(
      (rows) => hasChanged.current || !rows.has(key) || setText(String(rows.get(key))),
      () => {}, // The client reports storage errors.
    );
    const subscription = AppState.addEventListener('change', save);
    return () => {
      subscription?.remove();
      save();
    };
  }, [storage, key]);

  function change(next: string) {
    hasChanged.current = true;
    setText(next);
    clearTimeout(unsaved.current?.timer);
    unsaved.current = { text: next, timer: setTimeout(save, saveDelay) };
    if (!next) save(); // A sent message must not come back as a draft.
  }

  return [text, change] as const;
}
