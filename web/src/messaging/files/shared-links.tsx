// The Links tab of a chat's shared media.

import { firstSeq, fromPage, messagesOf, type Message } from '@kith/sdk/log';
import type { Content, Link } from '@kith/sdk/types';
import { call } from '../../api/socket.ts';
import { hostOf, isSafeUrl, spansOf, type Span } from '@kith/sdk/rich-text/spans';
import { truncate } from '../../components/text/preview.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { textOf } from '../../store/message-content.ts';
import { Icon } from '../../ui/icons.tsx';
import { fetchMessage } from '../../store/fetch-message.ts';

/** The search returns only excerpts, so each result costs another request. */
const searchPageSize = 20;
const devicePageSize = 200;

/** fetchLinkMessages returns a page of messages that may contain links, newest first. */
export async function fetchLinkMessages(conversation_id: number, cursor: string) {
  if (isEncrypted(conversation_id)) {
    const before = Number(cursor) || Number.MAX_SAFE_INTEGER;
    const page = fromPage(await call('Messages.History', { conversation_id, before, limit: devicePageSize }));
    return { items: messagesOf(page).toReversed(), cursor: page.before ? String(firstSeq(page)) : undefined };
  }
  const filter = { kind: 'LINK', without_comments: true } as const;
  const page = await call('Search.Within', { conversation_id, filter, cursor, limit: searchPageSize });
  const messages = await Promise.all((page.found ?? []).map((hit) => fetchMessage(conversation_id, hit.seq!)));
  return { items: messages.filter((m): m is Message => Boolean(m)), cursor: page.cursor };
}

/** linksOf returns the distinct web links in a message, except those under a spoiler. */
export function linksOf(content: Content = {}): Link[] {
  const text = textOf(content);
  const urlsIn = (spans: readonly Span[]): string[] =>
    spans.flatMap((span) => {
      if (span.type === 'spoiler') return [];
      return span.type === 'link' ? (span.value ?? text.text!.slice(span.from, span.to)) : urlsIn(span.parts);
    });
  const card = content.link ?? content.text?.preview;
  const urls = new Set(content.link ? [content.link.url ?? ''] : urlsIn(spansOf(text)));
  return [...urls].filter((url) => isSafeUrl(url) && hostOf(url)).map((url) => (url === card?.url ? card : { url }));
}

/** LinkRow always shows the host, because the sender can choose the title. */
export function LinkRow({ link: { url = '', title } }: { link: Link }) {
  return (
    <div class="grow">
      <a class="line" href={url} target="_blank" rel="noopener noreferrer">
        <i class="sign">
          <Icon name="link" />
        </i>
        <b class="name" dir="ltr">
          <span class="truncate">{hostOf(url)}</span>
        </b>
        <span class="message-stack truncate" dir="auto">
          {truncate(title || url)}
        </span>
      </a>
    </div>
  );
}
