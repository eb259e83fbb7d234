// Loads the screens for importing a chat, and for the authors of imported messages.

import type { Imported } from '@kith/sdk/types';

export const loadImportSheet = () => import('./import-sheet.tsx');
export const loadImportedAuthors = () => import('./authors.tsx');

export const openImportedAuthor = async (conversation: number, imported: Imported) =>
  (await loadImportedAuthors()).openAuthor(conversation, imported);
