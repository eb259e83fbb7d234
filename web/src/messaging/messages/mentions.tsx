// Autocomplete for mentions in groups and tribes.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, type KithError } from '../../api/socket.ts';
import { botUsername, isAssistant, isBot, moderates, type Dialog } from '../../store/dialog.ts';
import { perConversation } from '../../store/per-conversation.ts';
import { dialog, knownPeople, me, nameOf, person, replacePeople, type Person } from '../../store/state.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { isEncrypted } from '../../store/encrypted.ts';
import { Icon } from '../../ui/icons.tsx';
import { t } from '../../i18n/index.ts';
import { foldName, wordsOf } from '../../i18n/search.ts';
import { mentionQuery, insertMention, type RichText } from '../../components/text/entities.ts';
import { chatOf } from '../../store/threads.ts';

/** Maximum number of members to load for autocomplete. Larger groups load a few, and are searched. */
const max = 500;
const few = 20;
/** A search would reveal a word of an encrypted message to the server. */
export const isSearched = (conversation: number) =>
  !isEncrypted(conversation) && (dialog(conversation)?.info?.members ?? 0) > max;
const members = perConversation<readonly string[]>([]);

/** loadMembers returns the IDs of a group's members, or only the first few in a large group. */
export async function loadMembers(conversation: number) {
  const found: string[] = [];
  const limit = isSearched(conversation) ? few : max;
  let cursor: string | undefined;
  do {
    const page = await call('Groups.Members', { conversation_id: conversation, cursor, limit });
    found.push(...(page.members ?? []).map((m) => m.user_id!));
    cursor = page.cursor;
  } while (cursor && found.length < limit);
  members(conversation).value = found;
  return found;
}

/** Usernames learned from successful lookups, by user ID. A user's card may omit the username. */
const foundAs = new Map<string, string>();
export const usernameOf = (p: Person) => p.username ?? foundAs.get(p.user_id) ?? '';

/** findUsername returns the ID of the user with a username, or undefined if there is none. It rejects on a temporary error. */
export const findUsername = (name: string) =>
  call('Profiles.Find', { username: name.normalize('NFKC') }).then(
    (found) => found.user_id,
    (error: KithError) => (error.retryable ? Promise.reject(error) : undefined),
  );

/** seek finds members without scanning the group, by matching cached users and by exact username lookup. */
export async function seek(conversation_id: number, name: string): Promise<string[]> {
  const listed = new Set(members(conversation_id).value);
  const met = matching(
    knownPeople().filter((p) => !listed.has(p.user_id)),
    name,
  ).map((p) => p.user_id);
  const named = await findUsername(name);
  if (named) foundAs.set(named, name);
  const found = await call('Groups.GetMembers', { conversation_id, user_ids: met.concat(named ?? []) });
  return (found.members ?? []).map((m) => m.user_id!);
}

/** search passes matching members to `add`, until it has found enough or is aborted. */
async function search(conversation_id: number, words: string, add: (ids: string[]) => void, signal: AbortSignal) {
  let cursor: string | undefined;
  for (let found = 0; found < shown && !signal.aborted;) {
    const { people = [], cursor: next } = await call('Search.Members', { conversation_id, words, cursor });
    replacePeople(people);
    add(people.map((p) => p.user_id!));
    found += people.length;
    cursor = next;
    if (!cursor) return;
  }
}

/** Debounce delay for member lookups, in ms. */
const pause = 300;

/**
 * useMembers returns the other members while `query` is defined, even if empty. It refetches them at the
 * start of each search.
 */
export function useMembers(conversation: number, query: string | undefined): Person[] {
  const wanted = query !== undefined;
  const further = useSignal<readonly string[]>([]);
  useEffect(() => {
    if (wanted) void loadMembers(conversation).catch(() => {});
  }, [wanted]);
  useEffect(() => {
    if (!query || !isSearched(conversation)) return;
    const stop = new AbortController();
    const add = (ids: string[]) => {
      further.value = [...new Set([...further.value, ...ids])].slice(-max);
    };
    const timer = setTimeout(
      () => Promise.allSettled([seek(conversation, query).then(add), search(conversation, query, add, stop.signal)]),
      pause,
    );
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [query]);
  return wanted
    ? [...new Set([...further.value, ...members(conversation).value])].filter((id) => id !== me.value).map(person)
    : [];
}

/** Maximum number of suggestions. */
const shown = 6;

/** matching returns the people with a name or username that starts with the query. */
export function matching(people: readonly Person[], begun: string): Person[] {
  const word = wordsOf(begun).join(' ');
  const names = (p: Person) => [usernameOf(p), ...nameOf(p).split(' ')];
  return people.filter((p) => names(p).some((name) => foldName(name).startsWith(word))).slice(0, shown);
}

/** calledBy returns a user's first name, or their full name if the first name is ambiguous. */
function calledBy(p: Person, all: readonly Person[]): string {
  if (isBot(p.user_id)) return botUsername(p.user_id); // Bots look for their username in the text.
  const first = (of: Person) => of.first_name || nameOf(of);
  return all.some((other) => other.user_id !== p.user_id && first(other) === first(p)) ? nameOf(p) : first(p);
}

/** hasMentions reports whether the composer suggests members. It does not in channels and their threads, because subscribers cannot list each other. */
export function hasMentions(d: Dialog): boolean {
  const type = (dialog(chatOf(d.conversation_id!)) ?? d).info?.type;
  return type === 'GROUP' || type === 'TRIBE';
}

export const mayMentionAll = (d: Dialog) => d.info?.type === 'GROUP' && moderates(d, 'MENTION_ALL');

export function useMentions(d: Dialog, written: RichText, take: (next: RichText & { caret: number }) => void) {
  const conversation = chatOf(d.conversation_id!);
  const caret = useSignal(0);
  const at = useSignal(0);
  const closed = useSignal(false);
  const begun = hasMentions(d) && !closed.value ? mentionQuery(written.text, caret.value) : undefined;
  const inThread = conversation !== d.conversation_id; // An assistant answers only in the chat itself.
  const all = useMembers(conversation, begun?.name).filter((p) => !inThread || !isAssistant(p.user_id));
  const found: (Person | 'all')[] = begun ? matching(all, begun.name) : [];
  // @all comes last, so that pressing Enter does not notify everyone by accident.
  if (begun && 'all'.startsWith(begun.name.toLowerCase()) && mayMentionAll(d)) found.push('all');
  const now = Math.min(at.value, found.length - 1);
  const choose = (p: Person | 'all') => {
    const next =
      p === 'all'
        ? insertMention(written, begun!.from, caret.value, p)
        : insertMention(written, begun!.from, caret.value, calledBy(p, all), p.user_id);
    caret.value = next.caret;
    take(next);
  };

  /** keys handles keyboard navigation in the suggestions, and reports whether it consumed the key. */
  const keys = (e: KeyboardEvent): boolean => {
    if (!found.length) return false;
    if (e.key === 'ArrowDown') at.value = (now + 1) % found.length;
    else if (e.key === 'ArrowUp') at.value = (now + found.length - 1) % found.length;
    else if (e.key === 'Enter' || e.key === 'Tab') choose(found[now]!);
    else if (e.key === 'Escape') closed.value = true;
    else return false;
    e.preventDefault();
    return true;
  };

  /** moved must be called whenever the text or the caret position changes. */
  const moved = ({ value, selectionStart }: HTMLTextAreaElement) => {
    if (caret.value !== selectionStart) at.value = 0;
    caret.value = selectionStart;
    if (!mentionQuery(value, selectionStart)) closed.value = false;
  };
  const list = found.length > 0 && (
    // biome-ignore lint/a11y/noNoninteractiveElementToInteractiveRole: the ARIA listbox pattern
    <ul class="suggestions card" role="listbox" aria-label={t.mentionWhom}>
      {found.map((p, i) => (
        // biome-ignore lint/a11y/useFocusableInteractive: the focus stays in the text field
        <li
          key={p === 'all' ? '' : p.user_id}
          id={`offer-${i}`}
          // biome-ignore lint/a11y/noNoninteractiveElementToInteractiveRole: the ARIA listbox pattern
          role="option"
          aria-selected={i === now}
          onPointerDown={(e) => {
            e.preventDefault();
            choose(p);
          }}
        >
          {p === 'all' ? (
            <>
              <span class="everyone">
                <Icon name="people" />
              </span>
              <b>@all</b>
              <span class="small soft truncate">{t.mentionAll}</span>
            </>
          ) : (
            <>
              <PersonAvatar id={p.user_id} size={28} />
              <b class="truncate" dir="auto">
                {nameOf(p)}
              </b>
              {p.username && <span class="small soft truncate">@{p.username}</span>}
            </>
          )}
        </li>
      ))}
    </ul>
  );
  return { list, keys, moved, active: found.length ? `offer-${now}` : undefined };
}
