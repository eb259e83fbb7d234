// Hash-based routing: parses the URL fragment and builds links to screens.

import { signal } from '@preact/signals';
import { threads } from './store/threads.ts';

export type Route =
  | { at: 'chats'; stickers?: string; reset?: string; agent?: string; scanned?: string[] } // See e2ee/encryption/links.tsx.
  | {
      at: 'chat';
      conversation: number;
      seq?: number;
      details?: boolean;
      files?: boolean;
      threads?: boolean; // The list of threads.
      thread?: number; // The seq of an open thread's root.
      reply?: number; // A seq in that thread.
      room?: boolean;
      link?: string;
    }
  | { at: 'public'; username: string; start?: string } // Without a username, the list of public chats.
  | { at: 'invite'; link: string } // A personal invite link.
  | { at: 'tribes'; path: string[] } // See community/tribes/tribes.tsx.
  | { at: 'nearby'; places?: boolean }
  | { at: 'people'; who: string; activity?: boolean }
  | { at: 'ask'; who: string }
  | { at: 'staff'; page: string; tribe?: number } // See moderation/staff/area.tsx.
  | { at: 'settings'; page: string };

const read = (): Route => {
  const [at, a, b, c, d] = location.hash.replace(/^#\/?/, '').split('/');
  const conversation = Number(a);
  if (at === 'c' && conversation && Number(b) && (c === 'thread' || c === 'comment'))
    return { at: 'chat', conversation, thread: Number(b), reply: Number(d) || undefined, files: d === 'files' };
  if (at === 'c' && conversation)
    return {
      at: 'chat',
      conversation,
      seq: Number(b) || undefined,
      details: b === 'details',
      files: b === 'files',
      threads: b === 'threads',
      room: b === 'room',
      link: b === 'join' ? c : undefined,
    };
  if (at === 't' && conversation && b === 'reports') return { at: 'staff', page: c ?? '', tribe: conversation };
  if (at === 'reset') return { at: 'chats', reset: a };
  if (at === 'people-activity') return { at: 'people', who: '', activity: true };
  if (at === 'connect-agent') return { at: 'chats', agent: a };
  if (at === 'stickers') return { at: 'chats', stickers: a };
  if (at === 'invite' && a) return { at, link: a };
  if (at === 'public') return { at, username: '' };
  const [, username, start] = /^@([\w.-]+)(?:\?start=([\w=-]{0,64}))?$/.exec(at!) ?? []; // See automation/bots/start.tsx.
  if (username) return { at: 'public', username, start };
  if (at === 'nearby') return { at, places: a === 'places' };
  try {
    if (at === 't')
      return { at: 'tribes', path: location.hash.split('/').slice(2).filter(Boolean).map(decodeURIComponent) };
    if (at === 'link' || at === 'safety') return { at: 'chats', scanned: [at, decodeURIComponent(a ?? ''), b ?? ''] };
    if (at === 'people' || at === 'ask') return { at, who: decodeURIComponent(a ?? '') };
  } catch {
    /* Treat a malformed URL as an unknown route. */
  }
  return at === 'settings' || at === 'staff' ? { at, page: a ?? '' } : { at: 'chats' };
};

export const route = signal(read());
export const readRoute = () => {
  route.value = read();
};
addEventListener('hashchange', readRoute);
addEventListener('click', (e) => {
  if ((e.target as Element).closest('a')?.href === location.href) readRoute();
}); // Links to the current URL fire no hashchange, but must still jump to their message.

/** toChat returns the URL of a conversation, or of a message or panel in it. The conversation can be an opened thread. */
export function toChat(conversation: number, further?: number | 'details' | 'files' | 'threads' | 'room'): string {
  const root = threads.rootOf(conversation);
  if (root && further === 'files') return `${toThread(root.chat, root.seq)}/files`;
  if (root) return toThread(root.chat, root.seq, Number(further));
  return `#/c/${conversation}${further ? `/${further}` : ''}`;
}
/** toThread returns the URL of a message's thread, or of a reply in it. */
export const toThread = (chat: number, seq: number, reply?: number) =>
  reply ? toComment(toChat(chat, seq), reply) : `${toChat(chat, seq)}/thread`;
let lastChat: number | undefined;
let lastTribePath: readonly string[] = [];
const openThreads = new Map<number, number | undefined>();
route.subscribe((at) => {
  if (at.at === 'tribes') lastTribePath = at.path;
  if (at.at === 'chat') openThreads.set(at.conversation, at.thread);
  if (at.at === 'chat') lastChat = at.link ? undefined : at.conversation;
  else if (['chats', 'public', 'invite'].includes(at.at)) lastChat = undefined;
});

/** toChatAsLeft returns the URL of a chat, with the thread that was open when the user left it. */
export function toChatAsLeft(chat: number): string {
  const root = openThreads.get(chat);
  return root ? toThread(chat, root) : toChat(chat);
}

/** toLastChat returns the URL of the chat that was open when the user left the Chats tab, or else of the list. */
export const toLastChat = () => (lastChat ? toChatAsLeft(lastChat) : '#/');
export const toPerson = (id = '') => `#/people${id && `/${encodeURIComponent(id)}`}`;
/** toUsername returns the URL of the user or public chat with a username. */
export const toUsername = (username: string) => `#/@${username}`;
/** toInvite returns the URL of a personal invite link. The token is in the fragment, which keeps it out of access logs. */
export const toInvite = (token: string) => `#/invite/${token}`;
/** isOneTimeLink reports whether an invite link is an admin's one-time invitation, which leads to no chat. */
export const isOneTimeLink = (token: string) => token.startsWith('once-');
export const toTribe = (...path: (number | string)[]) => ['#/t', ...path.map(encodeURIComponent)].join('/');
/** toLastTribe returns the URL of the screen that was open when the user left the Tribes tab. */
export const toLastTribe = () => toTribe(...lastTribePath);
/** toComment returns the URL of a comment, given the URL of its post. */
export const toComment = (post: string, seq?: number) => (seq ? `${post}/comment/${seq}` : post);
export const toAsk = (id = '') => `#/ask${id && `/${encodeURIComponent(id)}`}`;
export const toNearby = '#/nearby';
export const toSettings = (page = '') => `#/settings${page && `/${page}`}`;
/** toStaff returns the URL of a case or section in the staff area, or of a case in a tribe's queue. */
export const toStaff = (page: number | string = '', tribe?: number) =>
  `${tribe ? toTribe(tribe, 'reports') : '#/staff'}${page && `/${page}`}`;
export const navigate = (to: string) => {
  location.hash = to;
};

/** closeChat returns to the chat list, unless the user has already left the chat. */
export function closeChat(conversation: number) {
  const current = read(); // `route` lags behind until the hashchange event.
  if (current.at === 'chat' && current.conversation === conversation) navigate('#/');
}
