// Display names of chats and message authors.

import { hasPosts, isSaved, isService, type Dialog } from './dialog.ts';
import { nameOf, person } from './state.ts';
import { t } from '../i18n/index.ts';

/** whose returns the peer of a direct chat or the owner of a page. */
export const whose = (d: Dialog) => d.peer || d.info?.page_of;

export const titleOf = (d: Dialog) =>
  isSaved(d)
    ? t.savedMessages
    : isService(d)
      ? t.serviceChat
      : whose(d)
        ? nameOf(person(whose(d)!))
        : d.info?.name || t.unnamed;

/**
 * authorOf returns the name to show as a message's author. Without an author ID, it returns the channel's
 * title for posts and "Deleted account" otherwise.
 */
export const authorOf = (d: Dialog, { by = '', body }: { by?: string; body: { system?: boolean } }) =>
  body.system ? t.system : by || !hasPosts(d) ? nameOf(person(by)) : titleOf(d);
