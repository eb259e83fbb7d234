// Loads the screens for importing a chat, and for the authors of imported messages.

import type { Imported } from '@kith/sdk/types';
import { withStrings } from '../../i18n/strings.ts';

export const loadImportSheet = () => withStrings(import('./import-sheet.tsx'));
export const loadImportedAuthors = () => withStrings(import('./authors.tsx'));

export const openImportedAuthor = async (conversation: number, imported: Imported) =>
  (await loadImportedAuthors()).openAuthor(conversation, imported);
