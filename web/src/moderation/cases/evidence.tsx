// Shows the full text and attachments of reported content. URLs are plain text, so that they cannot be opened
// by accident.

import type { ComponentChildren } from 'preact';
import type { AlbumItem, Content, Evidence } from '@kith/sdk/types';
import { closeCode } from '../../api/socket.ts';
import { isEncryptedFile, itemsOf, linkOf, refOf } from '../../store/message-content.ts';
import { Document } from '../../messaging/files/document.tsx';
import { Tile } from '../../messaging/files/tile.tsx';
import { Voice } from '../../messaging/files/voice.tsx';
import { fullPreviewText } from '../../components/text/preview.ts';
import type { Message } from '@kith/sdk/log';
import { Lazy } from '../../ui/lazy.tsx';
import { extractText } from './extract-text.ts';

interface Props {
  evidence: Evidence;
  caseId: number;
  author?: string;
  /** Replaces the attachments, which are then not downloaded. */
  cover?: ComponentChildren;
}

/** CaseAttachments shows the files that a party attached. Suspended users cannot download, and see only a list. */
export function CaseAttachments({
  attachments,
  at,
  ...props
}: Omit<Props, 'evidence'> & { attachments: Content[]; at?: number }) {
  if (props.cover) return <>{props.cover}</>;
  return (
    <>
      {attachments.map((content, i) =>
        closeCode.value ? (
          <p key={i} class="small">
            {fullPreviewText({ content })}
          </p>
        ) : (
          <EvidenceContent key={i} evidence={{ content, sent_at: at }} {...props} />
        ),
      )}
    </>
  );
}

export function EvidenceContent({ evidence: { content = {}, sent_at = 0 }, caseId, author, cover }: Props) {
  const message = { type: 'MessageSent', seq: 0, at: sent_at, by: author, body: { content }, caseId } as Message;
  const { texts, addresses } = extractText(content);
  const previews = [content.sticker, linkOf(content)].flatMap((part): AlbumItem[] =>
    part?.media && !isEncryptedFile(part.media.ref) ? [{ image: { media: part.media, width: 512, height: 512 } }] : [],
  );
  const slides = [...itemsOf(content), ...previews].map((item, index) => ({ message, index, item }));
  const view = (index: number) =>
    void import('../../messaging/files/viewer.tsx').then((m) =>
      m.viewSlides(0, slides[index]!, { all: async () => slides, below: () => null }),
    );
  const File = content.voice ? Voice : content.file && Document;
  const encrypted = isEncryptedFile(refOf(content)); // The reporter's decrypted copy is a separate entry.
  const attachments = !encrypted && (slides.length > 0 || File || content.shared_post) && (
    <div class="evidence-files">
      {slides.map(({ item, index }) => (
        <Tile key={index} item={item} index={index} conversation={0} message={message} stop open={() => view(index)} />
      ))}
      {File && (
        <div class="evidence-file">
          <File content={content} conversation={0} message={message} stop />
        </div>
      )}
      {content.shared_post && (
        <Lazy
          load={() => import('../../community/tribes/shared-post.tsx')}
          name="SharedPost"
          props={content.shared_post}
          quiet
        />
      )}
    </div>
  );
  return (
    <>
      {attachments && (cover || attachments)}
      <span class="message-text">{texts.join('\n') || (!attachments && fullPreviewText({ content }))}</span>
      {addresses.map((address) => (
        <p key={address} class="small soft evidence-address" dir="ltr">
          {address}
        </p>
      ))}
    </>
  );
}
