// A thread in an encrypted group. Its replies are ordinary messages of the group, which this device selects from
// its own history. The server gets no request that names the thread.

import { useLayoutEffect, useRef } from 'preact/hooks';
import { firstSeq, fromPage, lastSeq, messagesOf, type Message } from '@kith/sdk/log';
import { call } from '../../api/socket.ts';
import { t } from '../../i18n/index.ts';
import { toChat } from '../../route.ts';
import type { Dialog } from '../../store/dialog.ts';
import { draftIn, setDraft } from '../../store/drafts.ts';
import { pendingMessages } from '../../store/pending-messages.ts';
import { may } from '../../store/permissions.ts';
import { useQuery } from '../../store/queries.ts';
import { log } from '../../store/state.ts';
import { titleOf } from '../../store/titles.ts';
import { SidePanel } from '../../ui/side-panel.tsx';
import { Composer, setReply } from '../messages/composer.tsx';
import { MessageGroups } from '../messages/message-groups.tsx';
import { repliesTo } from '../messages/reply-chains.ts';
import { composesInThread } from '../messages/thread-link.tsx';
import { Root, Unavailable } from './root.tsx';
import { strings } from './strings.ts';

/** A thread is searched for in at most 10,000 messages after its root, and shows its latest 500 replies. */
const pageSize = 200;
const maxPages = 50;
const maxReplies = 500;

/** readFrom returns a chat's messages from a seq onward. The encryption engine answers these calls. */
async function readFrom(conversation_id: number, seq: number): Promise<Message[]> {
  const messages: Message[] = [];
  let after = seq - 1;
  for (let pages = 0; pages < maxPages; pages++) {
    const where = after ? { after } : { around: seq }; // Zero would select the latest page.
    const page = fromPage(await call('Messages.History', { conversation_id, limit: pageSize, ...where }));
    messages.push(...messagesOf(page));
    if (!page.after) break;
    after = lastSeq(page) ?? after;
  }
  return messages;
}

export function EncryptedThread({ dialog: d, seq }: { dialog: Dialog; seq: number }) {
  const chat = d.conversation_id!;
  const [{ value: stored }] = useQuery(
    () => readFrom(chat, seq),
    (event) => event.conversation === chat && /^Message(Edited|Revoked)|^MessagesExpired/.test(event.type),
  );
  const latest = log(chat).value;
  const latestFrom = firstSeq(latest) ?? Infinity;
  const messages = [...(stored ?? []).filter((m) => m.seq < latestFrom), ...messagesOf(latest)];
  const root = messages.find((m) => m.seq === seq && !m.body.revoked);
  return (
    <SidePanel title={strings.thread} subtitle={titleOf(d)} up={toChat(chat)}>
      {root ? (
        <>
          <Root dialog={d} message={root} />
          <Replies dialog={d} root={root} replies={repliesTo(seq, messages)} />
        </>
      ) : (
        stored !== undefined && <Unavailable />
      )}
    </SidePanel>
  );
}

function Replies({ dialog: d, root, replies }: { dialog: Dialog; root: Message; replies: Message[] }) {
  const chat = d.conversation_id!;
  const box = useRef<HTMLDivElement>(null);
  const seqs = new Set([root.seq, ...replies.map((m) => m.seq)]);
  const unsent = pendingMessages(chat).filter((s) => seqs.has(s.request.reply?.seq ?? 0));
  const hasComposer = useSharedComposer(chat, root, seqs);
  useLayoutEffect(() => box.current!.scrollTo({ top: box.current!.scrollHeight }), [unsent.length]);
  return (
    <>
      <div class="scroll grow encrypted-replies" role="log" aria-label={t.replies} tabIndex={0} ref={box}>
        <ol class="log" data-protected={d.info?.protected || undefined}>
          <li class="day">{strings.encryptedNote}</li>
          <MessageGroups dialog={d} rows={replies.slice(-maxReplies)} unsent={unsent} />
        </ol>
      </div>
      {!may(d, 'send') ? null : hasComposer ? (
        <Composer dialog={d} root={root.seq} />
      ) : (
        <p class="closed">
          <button class="button" onClick={() => setReply(chat, root)}>
            {t.replyInThread}
          </button>
        </p>
      )}
    </>
  );
}

/**
 * useSharedComposer reports whether the panel has the group's composer. The chat and its threads share one draft, so
 * the composer moves to where the draft belongs. An empty draft is claimed when the panel opens, and after each send.
 */
function useSharedComposer(chat: number, root: Message, thread: ReadonlySet<number>): boolean {
  const inThread = composesInThread(chat);
  const { text, reply_seq } = draftIn(chat);
  useLayoutEffect(() => {
    inThread.value = !text;
    return () => {
      inThread.value = false;
      if (!draftIn(chat).text && draftIn(chat).reply_seq === root.seq) setDraft(chat, { reply_seq: undefined });
    };
  }, []);
  useLayoutEffect(() => {
    if (reply_seq) inThread.value = thread.has(reply_seq);
    else if (inThread.value) setReply(chat, root);
  }, [reply_seq, text]);
  return inThread.value;
}
