// Shows moderators the full text and attachments of a reported message. URLs are rendered as plain text,
// so they can't be opened by accident.

import type { AlbumItem, Content } from '../api/types.gen.ts';
import { itemsOf, linkOf } from '../files/content.ts';
import { Document } from '../files/document.tsx';
import { Tile } from '../files/tile.tsx';
import { Voice } from '../files/voice.tsx';
import { Lazy } from '../ui/lazy.tsx';
import { fullPreviewText } from '../messages/preview.ts';
import type { Message } from '../store/log.ts';
import { extractText } from './extract-text.ts';

export function Evidence({
  content,
  conversation,
  by,
  at,
}: {
  content: Content;
  conversation: number;
  by?: string;
  at: number;
}) {
  // With seq 0, files are fetched from the report's copy.
  const message = { type: 'MessageSent', seq: 0, at, by, body: { content } } as Message;
  const { texts, addresses } = extractText(content);
  const small = [content.sticker, linkOf(content)].flatMap((part): AlbumItem[] =>
    part?.media ? [{ image: { media: part.media, width: 512, height: 512 } }] : [],
  );
  const slides = [...itemsOf(content), ...small].map((item, index) => ({ message, index, item }));
  const view = (index: number) =>
    void import('../files/viewer.tsx').then((m) =>
      m.viewSlides(conversation, slides[index]!, { all: async () => slides, below: () => null }),
    );
  const Filed = content.voice ? Voice : content.file && Document;
  return (
    <blockquote>
      {texts.map((text, i) => (
        <p key={i} class="prosaic">
          {text}
        </p>
      ))}
      {addresses.map((address) => (
        <p key={address} class="small soft address" dir="ltr">
          {address}
        </p>
      ))}
      {slides.length > 0 && (
        <div class="evidence">
          {slides.map(({ item, index }) => (
            <Tile
              key={index}
              item={item}
              index={index}
              conversation={conversation}
              message={message}
              stop
              open={() => view(index)}
            />
          ))}
        </div>
      )}
      {Filed && (
        <div class="carried">
          <Filed content={content} conversation={conversation} message={message} stop />
        </div>
      )}
      {content.shared_post && (
        <Lazy load={() => import('./shared-post.tsx')} what="SharedPost" props={content.shared_post} quiet />
      )}
      {!Filed && !content.shared_post && !slides.length && !texts.length && !addresses.length && (
        <p class="soft">{fullPreviewText({ content })}</p>
      )}
    </blockquote>
  );
}
