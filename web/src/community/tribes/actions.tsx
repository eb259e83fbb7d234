// Menus and dialogs for posts and comments.

import { useSignal } from '@preact/signals';
import type { CommentItem, PostItem } from '@kith/sdk/types';
import { isAlbum, takesCaption, textOf } from '../../store/message-content.ts';
import { openMenu, type MenuItem, type menuPosition } from '../../ui/menu.tsx';
import { report } from '../../slots/reports.ts';
import { closeSheet, confirm, openSheet, Sheet } from '../../ui/sheet.tsx';
import { meetupOf } from '../../components/text/preview.ts';
import { stillEditable } from '../../store/message-limits.ts';
import { isPinned, setPinned } from '../../messaging/messages/pins.tsx';
import { isOver, isPoll, pollState } from '../../messaging/messages/polls.ts';
import { navigate, toTribe } from '../../route.ts';
import type { Message } from '@kith/sdk/log';
import { enqueue, lastError } from '../../store/outbox.ts';
import { dialog, me } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { copyUrl } from '../../components/copy-link.tsx';
import { samePost } from '../../store/tribe-activity.ts';
import { favourites } from './state.ts';
import { toList, toPost, type Rights } from './common.tsx';
import { authorOf } from './post.tsx';
import type { ThreadContext } from './thread.tsx';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import { strings } from './strings.ts';
import { publicLink, serverUrl } from '../../api/platform.ts';
import { blockConfirmations } from '../../slots/people.ts';
import { postMenuItems } from '../../slots/posts.ts';
import { reminderItems } from '../../slots/catch-up.ts';
import { hasRight } from '../../store/permissions.ts';

export type MenuAnchor = ReturnType<typeof menuPosition>;

/**
 * withoutToast is a no-op rejection handler for outbox requests, whose errors are already shown in a
 * toast.
 */
export const withoutToast = () => {};

/** refocus moves focus back to the post list after the focused post or comment is deleted. */
const refocus = () =>
  requestAnimationFrame(() => {
    if (document.activeElement === document.body)
      document
        .querySelector<HTMLElement>('.layer:not([inert]) .stack :is(a, button):not([tabindex="-1"])')
        ?.focus({ preventScroll: true });
  });

export function postMenu(
  at: MenuAnchor,
  back: HTMLElement,
  item: PostItem,
  rights: Rights = [],
  renew: () => Promise<void>,
) {
  const { conversation_id = 0, seq = 0, content, comments_closed } = item;
  const [mine, moderates, d] = [item.by === me.value, rights.includes('DELETE_MESSAGES'), dialog(conversation_id)];
  const [pinned, kept] = [isPinned(conversation_id, seq), favourites.value.find((f) => samePost(f, item))];
  const poll = isPoll(item) && pollState(conversation_id, seq);
  const editable =
    mine &&
    d &&
    !item.forwarded &&
    stillEditable(item.at!) &&
    !isPoll({ content }) &&
    !meetupOf({ content }) &&
    !isAlbum(content) &&
    Boolean(content?.post ?? content?.text ?? takesCaption(content));
  const writing = () => import('./editor.tsx');
  const remove = (reason?: string) => {
    if (`${location.hash}/`.startsWith(`${toPost(item)}/`)) navigate(toList(item));
    return enqueue('Messages.Revoke', { conversation_id, seq, reason }).then(renew).then(refocus);
  };
  openMenu(
    at,
    strings.postMenu,
    [
      editable && { icon: 'write', name: t.edit, act: () => void writing().then((m) => m.edit(item, renew, rights)) },
      mine && {
        icon: 'eye',
        name: strings.changeReaders,
        act: () => void writing().then((m) => m.changeReaders(item, renew)),
      },
      (mine || moderates) && {
        icon: comments_closed ? 'chats' : 'lock',
        name: comments_closed ? strings.openComments : strings.closeComments,
        act: () =>
          void enqueue('Posts.Change', { conversation_id, seq, comments_closed: !comments_closed }).then(
            renew,
            withoutToast,
          ),
      },
      Boolean(poll && !isOver(poll)) &&
        (mine || moderates) && {
          icon: 'poll',
          name: t.closePoll,
          act: () => void enqueue('Polls.Close', { conversation_id, seq }),
        },
      rights.includes('PIN') && {
        icon: 'pin',
        name: pinned ? t.unpin : t.pin,
        act: () => setPinned(conversation_id, { type: 'MessageSent', seq, at: item.at, body: {} } as Message, !pinned),
      },
      kept && {
        icon: 'box',
        name: strings.toFolder,
        act: () =>
          promptText({
            draft: `folder of ${conversation_id} ${seq}`,
            title: strings.toFolder,
            field: strings.folder,
            first: kept.folder,
            most: 32,
            action: t.save,
            optional: true,
            done: (folder) => favourites.mutate('Favourites.Set', { conversation_id, seq, on: true, folder }),
          }),
      },
      d && reminderItems.first(conversation_id, seq, content?.text?.text ?? content?.post?.text?.text, item.at),
      copying(item),
      ...postMenuItems.all({ under: conversation_id, item }),
      ...against(item, item, rights, { seq }),
      (mine || moderates) && {
        icon: 'bin',
        name: t.delete,
        bad: true,
        act: () =>
          askDelete(
            `${conversation_id} ${seq}`,
            strings.deletePost,
            strings.deletePostDescription,
            !mine && !item.page_of,
            remove,
          ),
      },
    ],
    undefined,
    back,
  );
}

export function commentMenu(
  at: MenuAnchor,
  { item, thread, rights = [], deletes, readOnly }: ThreadContext,
  c: CommentItem,
  edit: () => void,
  renew: () => Promise<void>,
) {
  const mine = c.by === me.value;
  const remove = (reason?: string) =>
    enqueue('Messages.Revoke', { conversation_id: thread, seq: c.seq!, reason }).then(renew).then(refocus);
  openMenu(at, strings.commentMenu, [
    mine &&
      !readOnly &&
      !c.forwarded &&
      Boolean(c.content?.text) &&
      stillEditable(c.at!) && { icon: 'write', name: t.edit, act: edit },
    reminderItems.first(thread, c.seq!, textOf(c.content).text, c.at),
    copying(c),
    ...postMenuItems.all({ under: item.conversation_id!, thread, item: c }),
    ...against(item, c, rights, { thread, seq: c.seq }),
    (mine || deletes) && {
      icon: 'bin',
      name: t.delete,
      bad: true,
      act: () =>
        askDelete(
          `${thread} ${c.seq}`,
          strings.deleteComment,
          strings.deleteCommentDescription,
          !mine && !item.page_of && rights.includes('DELETE_MESSAGES'),
          remove,
        ),
    },
  ]);
}

/** askDelete confirms a deletion. Moderators must also enter a reason. */
function askDelete(
  subject: string,
  title: string,
  description: string,
  moderates: boolean,
  remove: (reason?: string) => Promise<unknown>,
) {
  if (moderates)
    promptText({
      draft: `deletion of ${subject}`,
      title,
      description: `${description} ${strings.authorReadsReason}`,
      field: strings.reason,
      most: 500,
      action: t.delete,
      done: remove,
    });
  else confirm(title, description, t.delete, () => void remove().catch(withoutToast));
}

function copying({ content }: PostItem | CommentItem): MenuItem | false {
  const { text } = textOf(content);
  return (
    Boolean(text) && { icon: 'copy', name: strings.copyText, act: () => void navigator.clipboard.writeText(text!) }
  );
}

/**
 * against returns the report, block and moderation menu items for another user's post or comment. Pages
 * have no moderators, so their reports go to staff.
 */
function against(
  { conversation_id = 0, page_of }: PostItem,
  { by }: { by?: string },
  rights: Rights,
  { thread, seq }: { thread?: number; seq?: number },
): (MenuItem | false)[] {
  if (by === me.value) return [];
  return [
    {
      icon: 'flag',
      name: t.report,
      act: () =>
        report(
          { conversation_id: thread ?? conversation_id, seq },
          { author: by, inTribe: !page_of, hasEarlier: Boolean(thread) },
        ),
    },
    Boolean(page_of) &&
      !thread && {
        icon: 'flag',
        name: strings.reportPage,
        act: () => report({ conversation_id }, { author: page_of }),
      },
    Boolean(by) && {
      icon: 'block',
      name: strings.blockThem(authorOf({ by })),
      act: () => void blockConfirmations.first(by!),
    },
    ...(page_of ? [] : sanctions(conversation_id, by, rights)),
  ];
}

/**
 * sanctions returns the restrict and ban menu items that `rights` allow. Set `alone` when no content is
 * involved, so the labels don't say "author".
 */
export function sanctions(conversation: number, user: string | undefined, rights: Rights, alone?: boolean): MenuItem[] {
  if (!user) return [];
  const all: (MenuItem | false)[] = [
    rights.includes('RESTRICT') && {
      icon: 'quiet',
      name: alone ? strings.restrictMember : strings.restrict,
      act: () => void import('../../chats/groups/moderation.tsx').then((m) => void m.askRestrict(conversation, user)),
    },
    hasRight(rights, 'BAN') && {
      icon: 'out',
      name: alone ? strings.banMember : strings.ban,
      bad: true,
      act: () => void import('../../chats/groups/moderation.tsx').then((m) => void m.askBan(conversation, user)),
    },
  ];
  return all.filter((item) => item !== false);
}

/**
 * copyLink copies a link to the clipboard. It prefers the public web page, which needs no account and
 * supports link previews in other apps.
 */
export const copyLink = (to: string, onWeb?: boolean) => void copyUrl(onWeb ? serverUrl(to.slice(1)) : publicLink(to));

/**
 * shareMenu opens a post's Share menu. It shares a link, never a copy, so the server checks each
 * recipient's access.
 */
export function shareMenu(
  at: MenuAnchor,
  back: HTMLElement,
  { conversation_id = 0, seq = 0, readers, on_web }: PostItem,
) {
  const send = (ids: readonly number[]) => {
    for (const id of ids)
      void enqueue('Messages.Send', { conversation_id: id, content: { shared_post: { conversation_id, seq } } });
    lastError.value = strings.shared(ids.length);
  };
  openMenu(
    at,
    strings.share,
    [
      {
        icon: 'forward',
        name: strings.sendToChat,
        act: () =>
          void import('../../messaging/messages/forward-sheet.tsx').then(({ ChatPicker }) =>
            openSheet(() => <ChatPicker title={strings.sendToChat} action={t.send} done={send} />),
          ),
      },
      { icon: 'hook', name: t.copyLink, act: () => copyLink(toTribe(conversation_id, seq), on_web) },
    ],
    readers?.kind !== 'PUBLIC' && <p class="small soft share-note">{strings.onlyItsReaders}</p>,
    back,
  );
}

interface PromptOptions {
  draft: string; // Identifies the prompt's draft.
  title: string;
  description?: string;
  field: string;
  first?: string;
  most: number;
  action: string;
  optional?: boolean;
  done: (text: string) => Promise<unknown>;
}

/**
 * promptText opens a sheet with one text field. The sheet stays open until `done` succeeds, so an error
 * doesn't lose the input.
 */
export const promptText = ({
  draft,
  title,
  description,
  field,
  first = '',
  most,
  action,
  optional,
  done,
}: PromptOptions) =>
  openSheet(() => {
    const [text, busy, wrong] = [useDraft(draft, 'text', first, true), useSignal(false), useSignal('')];
    const submit = (e: Event) => {
      e.preventDefault();
      if (busy.value) return;
      busy.value = true;
      submitDraft(draft, done(text.value.trim())).then(closeSheet, (error: Error) => {
        [busy.value, wrong.value, lastError.value] = [false, error.message, ''];
      });
    };
    const input = {
      autofocus: true,
      maxLength: most,
      dir: 'auto' as const,
      placeholder: field,
      'aria-label': field,
      value: text.value,
      onInput: (e: Event) => {
        text.value = (e.currentTarget as HTMLInputElement).value;
      },
    };
    return (
      <Sheet title={title}>
        <form class="form scroll" onSubmit={submit}>
          {description && <p class="plain-text soft">{description}</p>}
          {most > 200 ? (
            <label class="field tall">
              <textarea rows={3} {...input} />
            </label>
          ) : (
            <label class="field">
              <input {...input} />
            </label>
          )}
          <p class="small error-text refused" role="alert">
            {wrong.value}
          </p>
          <footer class="form-actions">
            <button class="button main" disabled={!optional && !text.value.trim()} aria-disabled={busy.value}>
              {action}
            </button>
          </footer>
        </form>
      </Sheet>
    );
  });
