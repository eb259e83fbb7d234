// The slots of posts and comments that features outside the community area fill. See also community/tribes/slots.ts.

import type { CommentItem, PostItem } from '@kith/sdk/types';
import { Slot } from '../slot.ts';
import type { Dialog } from '../store/dialog.ts';
import type { MenuItem } from '../ui/menu.tsx';

export interface PostOrComment {
  /** The tribe or page. */
  under: number;
  /** The conversation that holds a comment. It is unset for a post. */
  thread?: number;
  item: PostItem | CommentItem;
}

/** Menu items after "Copy". */
export const postMenuItems = new Slot<[target: PostOrComment], MenuItem>();

/** Views below the content, such as a translation. */
export const postNotes = new Slot<[target: PostOrComment]>();

/** Notices above the posts of a user's page. */
export const pageNotices = new Slot<[dialog: Dialog]>();

/** Buttons above the recommendations. */
export const recommendationButtons = new Slot();
