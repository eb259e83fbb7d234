// Searches encrypted chats, whose history exists only on this device.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { Content, FoundMessage, FoundWord } from '@kith/sdk/types';
import type { SearchHit } from '@kith/sdk/encryption/engine/api';
import { deviceState, engine } from '../../store/encryption.ts';
import { itemsOf, textOf } from '../../store/message-content.ts';
import { debounceMs } from '../../i18n/search.ts';
import { findLinks } from '@kith/sdk/rich-text/links';
import { maskSpoilers } from '@kith/sdk/rich-text/spans';
import { isEncrypted } from '../../store/encrypted.ts';
import type { Message } from '@kith/sdk/log';
import { dialogs } from '../../store/state.ts';
import { onEvent } from '../../store/sync.ts';
import { serverNow } from '../../store/time.ts';
import { removes } from './hits.ts';
import { boundsOf } from './periods.ts';
import { isSearchable } from './results.ts';
import { filters, searchText, type Filters } from '../../store/search.ts';
import { hasEncryptedChats } from '../../store/encrypted-history.ts';

/** The number of matches to check against the type and date filters, and the number to show. */
const [maxMatches, maxHits] = [5000, 100];

/** useLocalHits returns the current query's matches in encrypted chats, or undefined until they are known. */
export function useLocalHits(): readonly FoundMessage[] | undefined {
  const hits = useSignal<readonly FoundMessage[] | undefined>(undefined);
  const [text, { within }] = [searchText.value.trim(), filters.value];
  const wanted =
    isSearchable.value && deviceState.value === 'ready' && (within ? isEncrypted(within) : hasEncryptedChats.value);
  useEffect(() => {
    if (!wanted) return;
    let current = true;
    const timer = setTimeout(async () => {
      const found = await searchDevice(text, filters.value).catch(() => []);
      if (current) hits.value = found;
    }, debounceMs);
    const stop = onEvent((event) => {
      if (hits.value?.some((hit) => removes(event, hit))) hits.value = hits.value.filter((hit) => !removes(event, hit));
    });
    return () => {
      current = false;
      clearTimeout(timer);
      stop();
    };
  }, [wanted, text, filters.value]);
  return wanted ? hits.value : [];
}

/** searchDevice returns the matches in encrypted chats, newest first. A hidden chat is searched only as `within`. */
export async function searchDevice(text: string, { within, from, kind, when }: Filters): Promise<FoundMessage[]> {
  const { since = 0, before = Infinity } = boundsOf(when, serverNow());
  const isOmitted = (id: number) => !within && dialogs.value.get(id)?.settings?.hidden;
  const limit = kind || when || [...dialogs.value.keys()].some(isOmitted) ? maxMatches : maxHits;
  const found = await engine.search({ text, conversation_id: within, by: from, limit });
  return found
    .filter((hit) => !isOmitted(hit.conversation_id))
    .map((hit) => toFound(hit, text))
    .filter((hit) => hit.at! >= since && hit.at! < before && (!kind || hit.kinds.includes(kind)))
    .slice(0, maxHits);
}

function toFound({ conversation_id, message }: SearchHit, query: string) {
  const { seq, at, by, body } = message as Message;
  const content = body.content ?? {};
  const excerpt = maskSpoilers(textOf(content)) || (content.file?.name ?? '');
  const kinds = kindsOf(content);
  return { conversation_id, seq, at, by, excerpt, words: matches(excerpt, query), kind: kinds[0], kinds };
}

function kindsOf(content: Content): Filters['kind'][] {
  const has = {
    IMAGE: itemsOf(content).some((item) => item.image),
    VIDEO: itemsOf(content).some((item) => item.video),
    VOICE: content.voice,
    FILE: content.file,
    LINK: findLinks(content.text?.text ?? '').length,
    LOCATION: content.location,
  };
  return (Object.keys(has) as (keyof typeof has)[]).filter((kind) => has[kind]);
}

/** matches returns the first occurrence of each word of the query, in the order of the text. */
const matches = (text: string, query: string): FoundWord[] =>
  query
    .split(/\s+/)
    .map((word) => ({ offset: text.toLowerCase().indexOf(word.toLowerCase()), length: word.length }))
    .filter(({ offset, length }) => offset >= 0 && length)
    .sort((a, b) => a.offset - b.offset);
