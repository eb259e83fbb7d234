// Renders a message bubble.

import { useState } from 'preact/hooks';
import { mayBeSent } from '@kith/sdk';
import { connected as online } from '../../api/socket.ts';
import type { LocalMessage } from '@kith/sdk/encryption/engine/api';
import { botUsername, hasPosts, isService, type Dialog } from '../../store/dialog.ts';
import { type Message, find } from '@kith/sdk/log';
import { resend, pending, uploading, type OutboxItem } from '../../store/outbox.ts';
import { dialog, log, me, nameOf, person } from '../../store/state.ts';
import { LinkCard } from '../cards/link-card.tsx';
import { Ticks } from '../../components/read-status.tsx';
import { authorName, authorOf, importedName } from '../../store/titles.ts';
import { captionOf, refOf } from '../../store/message-content.ts';
import { AttachmentFrame, frameOf } from '../files/frame.tsx';
import { Views } from './views.tsx';
import { StickerFrame, stickerOf } from '../stickers/entry.tsx';
import { hue, isBundledImage } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { UserBadge } from '../../ui/badge.tsx';
import { openMenu } from '../../ui/menu.tsx';
import { toChat } from '../../route.ts';
import { formatTime, formatDateTime, t } from '../../i18n/index.ts';
import { messageMenu } from './actions.tsx';
import { selectionHandlers } from './selection.ts';
import { IsolatedText, PreviewText } from '../../components/text/bidi.tsx';
import { previewText } from '../../components/text/preview.ts';
import { asMessage, Poll } from './poll.tsx';
import { isPoll } from './polls.ts';
import { canReact, HoverActions } from './quick-actions.tsx';
import { Reactions } from './reactions.tsx';
import { hostOf, maskSpoilers } from '@kith/sdk/rich-text/spans';
import { MessageText, type TextActions } from '../../components/text/message-text.tsx';
import { hasThreads } from '../../store/threads.ts';
import { discardWithUndo } from '../files/unsend.ts';
import {
  authorHandlers,
  commandHandlers,
  generatedContents,
  messageButtons,
  messageContents,
  messageNotes,
  undecryptedContents,
} from '../../slots/message.ts';
import { openPerson } from '../../slots/people.ts';
import { DeletedBubble } from './deleted-bubble.tsx';
import { opens } from './menu-handlers.ts';
import { ThreadLink } from './thread-link.tsx';
import { canResend, isFileLost } from '../../store/permissions.ts';

interface BubbleProps {
  dialog: Dialog;
  message: Message;
  named: boolean;
  read?: boolean;
}

export function Bubble({ dialog: d, message, named, read }: BubbleProps) {
  const conversation = d.conversation_id!;
  const [isHovered, setHovered] = useState(false); // Buttons in every message would slow down opening a chat.
  const edit =
    message.by === me.value && pending('Messages.Edit', conversation).findLast((s) => s.request.seq === message.seq);
  const body = edit ? { ...message.body, content: edit.request.content, edited_at: edit.at } : message.body;
  const open = (e: Event) => messageMenu(e, d, message);
  const by = authorName(d, message);
  const plainName = importedName(message);
  const { imported } = body;
  const going = !online.value && pending('Messages.Revoke', conversation).some((s) => s.request.seq === message.seq);
  if (body.revoked) return <DeletedBubble dialog={d} seq={message.seq} />;
  if (!body.content || going) {
    return (
      <div class="bubble gone" data-seq={message.seq} tabIndex={-1} data-item>
        {going ? t.willBeDeleted : t.cannotSee}
      </div>
    );
  }
  const { status, ttl_seconds } = body as LocalMessage;
  if (status)
    return (
      <div class="bubble gone" data-seq={message.seq} tabIndex={-1} data-item>
        <span class="sr">{`${by}, ${formatTime(message.at)}: `}</span>
        {undecryptedContents.first(status)}
      </div>
    );
  const trusted = d.side !== 'ASKED'; // Don't load media until the message request is accepted.
  const imageUrl = trusted ? bundledImageOf(body) : undefined;
  const frame = trusted && refOf(body.content)?.startsWith('kith-') ? frameOf(body.content) : undefined;
  const preview = body.content.text?.preview;
  const sticker = (trusted || body.content.sticker?.pack === 'builtin') && stickerOf(body.content);
  const onCommand = commandHandlers.first(d, message.by);
  const openAuthor = authorHandlers.first(d, message);
  const featureContent =
    (body.generated && generatedContents.first(conversation, message)) || messageContents.first(d, message);
  return (
    <div
      class={`bubble ${imageUrl ? 'photo' : (frame?.kind ?? '')}`}
      style={frame?.style}
      data-seq={message.seq}
      tabIndex={-1}
      data-item
      onPointerEnter={(e) => setHovered(e.pointerType === 'mouse')}
      onPointerLeave={() => setHovered(false)}
      {...opens(open)}
      {...selectionHandlers(conversation, message)}
    >
      <span class="sr">{`${by}, ${formatTime(message.at)}: `}</span>
      {named && message.by && (
        <button
          class="by"
          style={{ '--h': hue(message.by) }}
          dir="auto"
          tabIndex={-1}
          aria-hidden="true"
          onClick={() => void openPerson(message.by!)}
        >
          <span class="truncate">{by}</span>
          <UserBadge of={person(message.by)} />
        </button>
      )}
      {named && plainName && (
        <button
          class="by"
          style={{ '--h': hue(plainName) }}
          dir="auto"
          tabIndex={-1}
          aria-hidden="true"
          disabled={!openAuthor}
          onClick={openAuthor}
        >
          <span class="truncate">{plainName}</span>
        </button>
      )}
      {!isService(d) && (body.system || (named && !message.by && !plainName && !hasPosts(d))) && (
        <span class="from" aria-hidden="true">
          {by}
        </span>
      )}
      {body.forwarded && !imported?.forwarded_from && (
        <span class="from">{body.forwarded.by ? t.forwardedFrom(nameOf(person(body.forwarded.by))) : t.forwarded}</span>
      )}
      {imported?.forwarded_from && <span class="from">{t.forwardedFrom(imported.forwarded_from)}</span>}
      {imported?.original_at && <span class="from">{t.originalTime(formatDateTime(imported.original_at))}</span>}
      {body.via_bot && <span class="from">{t.via(`@${botUsername(body.via_bot)}`)}</span>}
      {body.generated?.agent && <span class="from">{t.via(body.generated.provider!)}</span>}
      {body.reply_to && <Quote conversation={conversation} message={body} />}
      {featureContent ? (
        featureContent
      ) : isPoll(body) ? (
        <Poll dialog={d} message={message} />
      ) : sticker ? (
        <StickerFrame sticker={sticker} place={{ conversation_id: conversation, seq: message.seq }} />
      ) : body.content.link ? (
        <LinkCard
          link={trusted ? body.content.link : { url: body.content.link.url }}
          conversation={conversation}
          seq={message.seq}
        />
      ) : frame ? (
        <AttachmentFrame content={body.content} conversation={conversation} message={message} onCommand={onCommand} />
      ) : (
        <Content message={body} imageUrl={imageUrl} onCommand={onCommand} />
      )}
      {trusted && preview && (
        <LinkCard link={preview} conversation={conversation} seq={edit ? undefined : message.seq} />
      )}
      {messageNotes.render(d, message)}
      <span class="timestamp" title={formatDateTime(message.at)}>
        {body.generated && !body.generated.notice && (
          <>
            <Icon name="ask" small />
            <span>{t.generated}</span>·
          </>
        )}
        {imported && <span>{t.imported} ·</span>}
        {hasPosts(d) && <Views conversation={conversation} seq={message.seq} />}
        {Boolean(body.auto_delete_seconds || ttl_seconds) && (
          <>
            <Icon name="hourglass" small />
            <span class="sr">{t.deletesItself}</span>
          </>
        )}
        <time dateTime={new Date(message.at).toISOString()}>
          {body.edited_at ? `${t.edited} ` : ''}
          {formatTime(message.at)}
        </time>
        {edit ? <Icon name="clock" small /> : !imported && <Ticks read={read} />}
      </span>
      <Reactions conversation={conversation} seq={message.seq} disabled={d.visitor || d.former} canAdd={canReact(d)} />
      {trusted && messageButtons.render(d, message)}
      {hasThreads(d) && <ThreadLink dialog={d} seq={message.seq} />}
      <button class="icon message-menu" aria-label={t.messageMenu} tabIndex={-1} onClick={open} />
      {isHovered && <HoverActions dialog={d} message={message} />}
    </div>
  );
}

const contact = () => import('../cards/contact-card.tsx');

/** bundledImageOf returns the URL of a message's image if that image ships with the app. */
function bundledImageOf(message: Message['body']): string | undefined {
  const ref = message.content?.image?.media?.ref;
  return isBundledImage(ref) ? ref : undefined;
}

/** Content renders a contact, a bundled image or text, and falls back to a one-line preview for other content. */
function Content({ message, imageUrl, onCommand }: { message: Message['body']; imageUrl?: string } & TextActions) {
  const text = message.content?.text;
  if (message.content?.contact)
    return (
      <div class="contact-card">
        <Lazy load={contact} name="ContactCard" props={message.content.contact} quiet />
      </div>
    );
  if (imageUrl)
    return (
      <>
        <img src={imageUrl} alt={t.photo} />
        <span class="message-text" dir="auto">
          {message.content?.image?.caption}
        </span>
      </>
    );
  const url = refOf(message.content) ?? '';
  // Loading a file from another server would reveal the reader's IP address.
  if (hostOf(url)) return <LinkCard link={{ url, title: previewText(message) }} />;
  return text ? (
    <MessageText said={text} onCommand={onCommand} />
  ) : (
    <span class="message-text soft">{previewText(message)}</span>
  );
}

/** Quote previews and links to the message being replied to. */
export function Quote({ conversation, message }: { conversation: number; message: Message['body'] }) {
  const seq = message.reply_to!;
  const original = find(log(conversation).value, seq);
  const by = message.replied_by ?? original?.by;
  const body = message.replied ?? original?.body;
  const words = maskSpoilers(body?.content?.text);
  const part =
    words && message.quote_length ? excerpt(words, message.quote_offset ?? 0, message.quote_length) : undefined;
  const who = body?.imported
    ? authorOf(dialog(conversation), { by, body })
    : by
      ? by === me.value
        ? t.you_
        : nameOf(person(by))
      : body && !body.revoked && !hasPosts(dialog(conversation)) && t.deletedAccount;
  return (
    <a class="quote" tabIndex={-1} href={toChat(conversation, seq)}>
      <span class="sr">{t.goToAnswered}: </span>
      {who && <b dir="auto">{who}</b>}
      <span class="truncate" dir="auto">
        {part ? <IsolatedText text={part} /> : <PreviewText message={body} />}
      </span>
    </a>
  );
}

/** excerpt returns a substring, with an ellipsis at each end where text was cut. */
const excerpt = (text: string, from: number, length: number) =>
  `${from ? '…' : ''}${text.slice(from, from + length)}${from + length < text.length ? '…' : ''}`;

/** UnsentMessage renders a pending or failed message. */
export function UnsentMessage({ sending }: { sending: OutboxItem<'Messages.Send'> }) {
  const { content, reply } = sending.request;
  const { error, held, parts } = sending;
  const frame = parts && frameOf(content!);
  const text = content?.text?.text ?? captionOf(content);
  const isResendable = canResend(sending, dialog(sending.request.conversation_id!));
  const files = () => import('../files/send.ts');
  const choose = (e: Event) =>
    openMenu(e, t.messageMenu, [
      isResendable && { icon: 'send', name: t.tryAgain, act: () => resend(sending.id) },
      error &&
        !isFileLost(error) &&
        (frame?.kind === 'media' || Boolean(content?.file && uploading(sending) && parts![0]!.mode !== 'original')) && {
          icon: 'file',
          name: t.sendOriginal,
          act: async () => (await files()).confirmOriginals(sending),
        },
      Boolean(text) && { icon: 'copy', name: t.copy, act: () => void navigator.clipboard.writeText(text) },
      Boolean(error || held || uploading(sending)) && {
        icon: 'bin',
        name: t.discard,
        bad: true,
        act: () => void discardWithUndo(sending.id),
      },
    ]);
  return (
    <div class={`bubble ${frame?.kind ?? ''}`} style={frame?.style} tabIndex={-1} data-item {...opens(choose)}>
      {reply?.seq && <Quote conversation={sending.request.conversation_id!} message={{ reply_to: reply.seq }} />}
      {frame ? (
        <AttachmentFrame content={content!} conversation={sending.request.conversation_id!} sending={sending} />
      ) : content?.sticker ? (
        <StickerFrame sticker={content.sticker} />
      ) : content && isPoll({ content }) ? (
        <Poll dialog={dialog(sending.request.conversation_id!)!} message={asMessage(content, sending.at)} />
      ) : (
        <Content message={{ content }} imageUrl={bundledImageOf({ content })} />
      )}
      <LinkCard link={content?.text?.preview} />
      {error && <span class="from refused">{error.message}</span>}
      <span class="timestamp">
        {error ? (
          <button class="retry" tabIndex={-1} onClick={choose}>
            <Icon name="warn" small />
            {failureLabel(isResendable, mayBeSent(sending))}
          </button>
        ) : (
          <>
            <Icon name="clock" small />
            <span class="sr">{t.sending}</span>
          </>
        )}
      </span>
      <button class="icon message-menu" aria-label={t.messageMenu} tabIndex={-1} onClick={choose} />
    </div>
  );
}

function failureLabel(isResendable: boolean, mayHaveArrived: boolean): string {
  if (isResendable) return mayHaveArrived ? t.tryAgain : t.notSent;
  return mayHaveArrived ? t.notConfirmed : t.wasNotSent;
}
