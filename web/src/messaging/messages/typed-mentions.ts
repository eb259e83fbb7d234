// Turns a name that was typed or pasted after an @ into a mention, as if it had been chosen from the suggestions.
// The server notifies only for mention entities, because resolving names would cost it a lookup on every send.

import type { Content, TextEntity } from '@kith/sdk/types';
import { connected } from '../../api/socket.ts';
import { textOf, withCaption } from '../../store/message-content.ts';
import { botUsername, isBot } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { dialog, knownPeople, me, person, type Person } from '../../store/state.ts';
import { fetchProfiles } from '../../store/sync.ts';
import { findUsername, hasMentions, isSearched, loadMembers, mayMentionAll, seek, usernameOf } from './mentions.tsx';
import { findTypedMentions } from '@kith/sdk/rich-text/spans';
import { chatOf, isThread } from '../../store/threads.ts';

/** Limits the typed names in a message, because each can need a lookup. */
const maxNames = 10;
/** The server's limit on a text's entities. */
const maxEntities = 100;

/** withTypedMentions adds a mention for "@all", for a member's username, and for a first name that only one member has. */
export async function withTypedMentions(conversation: number, content: Content): Promise<Content> {
  const d = dialog(conversation);
  const said = textOf(content);
  const entities: TextEntity[] = [...(said.entities ?? [])];
  const typed = findTypedMentions(said).slice(0, Math.min(maxNames, maxEntities - entities.length));
  if (!d || !(hasMentions(d) || isThread(d)) || !typed.length) return content;
  const chat = chatOf(conversation);
  // A channel's subscribers cannot list each other, so a comment can name any user. Only a subscriber is notified.
  const members = hasMentions(d) ? await loadCards(await loadMembers(chat)) : undefined;
  for (const { name, offset, length } of typed) {
    if (isSame(name, 'all')) {
      if (mayMentionAll(d)) entities.push({ type: 'mention_all', offset, length });
      continue;
    }
    const user = members ? (await findMember(chat, members, name))?.user_id : await findUsername(name);
    if (user && user !== me.value) entities.push({ type: 'mention', offset, length, value: user });
  }
  if (entities.length === (said.entities?.length ?? 0)) return content;
  const text = { ...said, entities: entities.sort((a, b) => (a.offset ?? 0) - (b.offset ?? 0)) };
  if (content.text) return { ...content, text };
  return content.post ? { ...content, post: { ...content.post, text } } : withCaption(content, text);
}

const isSame = (a: string, b = '') => a.normalize('NFKC').toLowerCase() === b.normalize('NFKC').toLowerCase();

/** loadCards returns users' cards, and waits for those that are not cached. */
async function loadCards(ids: string[]): Promise<Person[]> {
  const cached = new Set(
    knownPeople()
      .filter((p) => p.first_name || p.username)
      .map((p) => p.user_id),
  );
  await fetchProfiles(ids.filter((id) => !cached.has(id)));
  if (!connected.value) throw Object.assign(new Error('the connection was lost'), { retryable: true }); // Cards may be missing.
  return ids.map(person);
}

async function findMember(conversation: number, members: Person[], name: string): Promise<Person | undefined> {
  const hasUsername = (p: Person) => isSame(name, isBot(p.user_id) ? botUsername(p.user_id) : usernameOf(p));
  // Only a complete list shows that a first name is unique.
  const namesakes = isSearched(conversation) ? [] : members.filter((p) => isSame(name, p.first_name));
  const listed = members.find(hasUsername) ?? (namesakes.length === 1 ? namesakes[0] : undefined);
  if (listed || isEncrypted(conversation)) return listed; // A lookup would reveal the word to the server.
  return (await seek(conversation, name)).map(person).find(hasUsername);
}
