// The message composer. Unsent text is saved as a draft and synced to the user's other devices.

import { batch } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import type { Content } from '@kith/sdk/types';
import { kith } from '../../api/client.ts';
import { isAssistant, isSaved, type Dialog } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { perConversation } from '../../store/per-conversation.ts';
import { applyEvent, find, isMessage, lastSeq, type Message } from '@kith/sdk/log';
import { checkOutboxRoom, enqueue } from '../../store/outbox.ts';
import { dialog, log, me } from '../../store/state.ts';
import { throttled } from '../../api/throttle.ts';
import { onEvent } from '../../store/sync.ts';
import { takesCaption, textOf, withCaption } from '../../store/message-content.ts';
import { PreviewBar, useDraftPreview, type DraftPreview } from '../cards/draft-preview.tsx';
import { recordingIn } from '../files/recordings.ts';
import { isSendKey } from '../../ui/appearance.ts';
import { authorOf } from '../../store/titles.ts';
import { Icon } from '../../ui/icons.tsx';
import { composerField, focusComposer } from '../../ui/keyboard.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { menuPosition } from '../../ui/menu.tsx';
import { t } from '../../i18n/index.ts';
import { setDraft, draftIn, saveDraft, inlineQueryPattern, maxTextLength } from '../../store/drafts.ts';
import { PreviewText } from '../../components/text/bidi.tsx';
import {
  asText,
  sameText,
  splitIntoMessages,
  replace,
  trimmed,
  applyInput,
  type RichText,
} from '../../components/text/entities.ts';
import { awaitsMarkdown, draftLinks, loadMarkdown, markdown } from '../../components/text/load-markdown.ts';
import { useTextTools } from '../../components/text/text-tools.tsx';
import { useMentions } from './mentions.tsx';
import { sendMenu, sendLater, type SendOptions } from './schedule.ts';
import { useSlowMode } from './slow-mode.ts';
import { useStoredEdit } from './stored-edit.ts';
import { isReadOnlySecret, stillEditable } from '../../store/message-limits.ts';
import { isPoll } from './polls.ts';
import { showsTyping, isThread } from '../../store/threads.ts';
import { fetchMessage } from '../../store/fetch-message.ts';
import { composerButtons, composerPanels } from '../../slots/chat.ts';
import { useFileDrop, useRestoredFiles } from '../files/pick.ts';
import { may } from '../../store/permissions.ts';

interface ComposerState extends RichText {
  answers?: Message;
  edits?: Message;
  epoch?: string; // The server's epoch when the edit began.
  preview?: DraftPreview;
}

/** The edit in progress. The draft is kept separately and reappears when the edit ends. */
const editing = perConversation<ComposerState | undefined>(undefined);

/** The message being replied to, if it is too old to be in the cached log. */
const distant = perConversation<Message | undefined>(undefined);

onEvent((event) => {
  const existing = distant(event.conversation ?? 0);
  if (existing.value && event.type !== 'Connected')
    existing.value = find(applyEvent({ rows: [existing.value], before: true, after: true }, event), existing.value.seq);
  if (existing.value && event.type === 'AccessChanged') throttled(() => refetchDistant(event.conversation!), existing);
});

async function refetchDistant(conversation: number) {
  const existing = distant(conversation);
  const before = existing.value;
  const after = before && (await fetchMessage(conversation, before.seq).catch(() => before));
  if (existing.value === before) existing.value = after;
}

function begunIn(conversation: number): ComposerState {
  const { text = '', entities, reply_seq = 0 } = draftIn(conversation);
  const to = find(log(conversation).value, reply_seq) ?? distant(conversation).value;
  return (
    editing(conversation).value ?? {
      text,
      marks: entities,
      answers: to?.seq === reply_seq && !to.body.revoked ? to : undefined,
    }
  );
}

function fill(conversation: number, { text, marks = [] }: RichText) {
  const edit = editing(conversation);
  if (edit.value) edit.value = { ...edit.value, text, marks };
  else setDraft(conversation, { text, entities: [...marks] });
}

const focus = () => composerField()?.focus();

/** setReply makes the draft a reply to a message. */
export function setReply(conversation: number, message: Message) {
  distant(conversation).value = find(log(conversation).value, message.seq) ? undefined : message;
  setDraft(conversation, { reply_seq: message.seq });
}

/** replyTo starts a reply to a message and focuses the composer. */
export function replyTo(conversation: number, message: Message) {
  editing(conversation).value = undefined;
  setReply(conversation, message);
  focus();
}

/** editable reports whether the user can edit a message. */
export const editable = (d: Dialog, { by, body, at }: Message) =>
  by === me.value &&
  (Boolean(body.content?.text) || takesCaption(body.content)) &&
  !body.forwarded &&
  !body.via_bot &&
  !isPoll(body) &&
  !isReadOnlySecret(d.conversation_id) &&
  (isSaved(d) || stillEditable(at));

/** isPlain reports whether text is sent as typed. A model reads Markdown itself. */
const isPlain = (conversation: number) => isAssistant(dialog(conversation)?.peer);

/** edit loads a message into the composer for editing. */
export function edit(conversation: number, message: Message) {
  const text = textOf(message.body.content);
  editing(conversation).value = {
    edits: message,
    epoch: kith.epoch,
    ...(markdown.value && !isPlain(conversation)
      ? markdown.value.toMarkdown(text)
      : { text: text.text ?? '', marks: text.entities }),
  };
  focus();
}

/**
 * AssistantMode configures a text-only composer for assistant chats. `held` disables sending, and `stop`
 * replaces the Send button.
 */
interface AssistantMode {
  hint: string;
  held: boolean;
  stop: ComponentChildren;
}

interface Props {
  dialog: Dialog;
  asks?: AssistantMode;
  root?: number; // In an encrypted thread, the seq that every message replies to by default.
}

export function Composer({ dialog: d, asks, root }: Props) {
  const conversation = d.conversation_id!;
  const field = useRef<HTMLTextAreaElement>(null);
  const caret = useRef<number>(undefined);
  const recording = recordingIn(conversation).value;
  const dragged = useFileDrop(d, !asks, field);
  useRestoredFiles(d);
  const written = begunIn(conversation);
  const { text, answers, edits } = written;
  const about = edits ?? (answers?.seq === root ? undefined : answers);
  const inThread = isThread(d);
  const label = inThread || root ? t.replyInThread : t.message;
  const encrypted = isEncrypted(conversation); // Fetching a preview would reveal the link to the server.
  const preview = useDraftPreview(
    conversation,
    asks || encrypted || inlineQueryPattern.test(text) ? [] : draftLinks(written),
    edits,
  );
  useLayoutEffect(() => {
    grow(field.current!);
    if (caret.current !== undefined) field.current!.setSelectionRange(caret.current, caret.current);
    caret.current = undefined;
  }, [text, conversation]);
  useLayoutEffect(() => () => saveDraft(conversation), [conversation]);
  useStoredEdit(conversation, editing(conversation));
  useEffect(() => {
    const isStepping = inThread && document.activeElement?.closest('[role=search]'); // Enter must go to the next result.
    if (!isStepping) focusComposer();
  }, []);

  /** put sets the text and caret position programmatically. */
  const put = (next: RichText & { caret: number }) => {
    caret.current = next.caret;
    fill(conversation, next);
  };
  const insert = (words: string) => {
    const { selectionStart: from, selectionEnd: to } = field.current!;
    put({ ...replace(begunIn(conversation), from, to, words), caret: from + words.length });
  };
  const emojiOnly = Boolean(edits || asks) || !may(d, 'send_images');
  const openPanel = async (event: Event) => {
    const at = menuPosition(event);
    await (await import('./emoji-panel.tsx')).openEmojiPanel(at, field.current!, { conversation, insert, emojiOnly });
  };
  const openAttachMenu = async (event: Event) => {
    const at = menuPosition(event);
    (await import('./attach-menu.ts')).attachMenu(at, d);
  };
  const mentions = useMentions(d, written, put);
  const tools = useTextTools(field, written, (next) => fill(conversation, next), isPlain(conversation));
  const write = ({ value, selectionStart }: HTMLTextAreaElement) => {
    fill(conversation, applyInput(written, value, selectionStart));
    if (value && !edits && showsTyping(conversation)) kith.sendTyping(conversation);
  };
  const stop = () => {
    if (edits) editing(conversation).value = undefined;
    else setDraft(conversation, { reply_seq: undefined });
  };
  const ready = (Boolean(text.trim()) && !asks?.held) || takesCaption(edits?.body.content); // An empty edit removes a caption.
  const countdown = useSlowMode(d);
  const wait = !edits && countdown;
  const locked = !edits && d.state?.request_pending && !d.state.request_messages_left;
  const submit = (options: SendOptions = {}) => {
    if (!ready || locked || (wait && !options.at) || !checkOutboxRoom()) return;
    if (awaitsMarkdown(text)) {
      // The text stays in the field meanwhile, so it cannot be lost, sent twice or overtaken.
      void loadMarkdown().then(() => begunIn(conversation).text === text && submit(options));
      return;
    }
    batch(() => send(conversation, { ...trimmed(written), answers, edits, epoch: written.epoch, preview }, options));
  };
  const keys = (e: KeyboardEvent) => {
    if (mentions.keys(e) || tools.keys(e)) return;
    if (isSendKey(e)) {
      e.preventDefault();
      submit();
    } else if (e.key === 'Escape' && about) {
      e.stopPropagation();
      stop();
    } else if (e.key === 'ArrowUp' && !e.altKey && !text) {
      const last = log(conversation).value.rows.findLast((r): r is Message => isMessage(r) && editable(d, r));
      if (last) {
        e.preventDefault();
        edit(conversation, last);
      }
    }
  };
  return (
    <form
      class="composer"
      inert={locked}
      onSubmit={(e) => {
        e.preventDefault();
        submit();
      }}
    >
      {!edits && !asks && composerPanels.render(d, text)}
      <PreviewBar preview={preview} />
      {about && (
        <div class="about">
          <Icon name={edits ? 'write' : 'reply'} />
          <span class="grow truncate">
            <b>{edits ? t.editing : t.replyTo(about.by === me.value ? t.you_ : authorOf(d, about))}</b>
            <span class="soft truncate" dir="auto">
              <PreviewText message={about.body} />
            </span>
          </span>
          <button type="button" class="icon" aria-label={t.cancel} onClick={stop}>
            <Icon name="x" />
          </button>
        </div>
      )}
      {wait && (
        <p class="about small soft" role="timer">
          <Icon name="hourglass" small />
          {t.slowModeWait(wait)}
        </p>
      )}
      {mentions.list || tools.view}
      {!asks && (
        <button
          type="button"
          class="icon"
          aria-label={t.add}
          aria-haspopup="menu"
          onClick={(e) => void openAttachMenu(e)}
        >
          <Icon name="attach" />
        </button>
      )}
      <textarea
        class="text"
        id={inThread ? 'write-reply' : 'write'}
        ref={field}
        rows={1}
        dir="auto"
        placeholder={asks?.hint ?? label}
        aria-label={label}
        aria-activedescendant={mentions.active ?? tools.active}
        value={text}
        onInput={(e) => {
          write(e.currentTarget);
          mentions.moved(e.currentTarget);
        }}
        onSelect={(e) => mentions.moved(e.currentTarget)}
        onKeyDown={keys}
      />
      {!edits && composerButtons.render(d, field)}
      <button
        type="button"
        class="icon"
        aria-label={emojiOnly ? t.emoji : t.emojiPanel}
        aria-haspopup="dialog"
        onClick={(e) => void openPanel(e)}
      >
        <Icon name="smile" />
      </button>
      {asks?.stop ||
        (text || edits || wait || !records || asks || !may(d, 'send_voice') ? (
          <button
            key="send"
            class="icon send"
            aria-label={edits ? t.save : t.send}
            disabled={!ready}
            aria-disabled={Boolean(wait)} // The menu still works, for scheduling.
            onContextMenu={(e) => {
              if (!edits)
                sendMenu(e, submit, { canSchedule: !encrypted && !inThread, canFormat: !isPlain(conversation) });
            }}
          >
            <Icon name={edits ? 'check' : 'send'} />
          </button>
        ) : (
          <button
            key="record"
            type="button"
            class="icon send"
            aria-label={t.record}
            onClick={(e) => {
              // Ignore the second click of a double click on Send.
              if (e.detail < 2) void recorder().then((m) => field.current && m.startRecording(conversation));
            }}
          >
            <Icon name="mic" />
          </button>
        ))}
      {recording && <Lazy load={recorder} name="Recorder" props={{ conversation, recording }} quiet />}
      {dragged && (
        <p class="drop">
          <Icon name="attach" />
          {t.dropHere}
        </p>
      )}
    </form>
  );
}

/** Whether recording is supported. Browsers expose the microphone only on HTTPS and localhost. */
const records = Boolean(navigator.mediaDevices && globalThis.MediaRecorder);
const recorder = () => import('../files/recorder.tsx');

/** Whether the browser can auto-size a textarea in CSS, which avoids a forced layout. */
const grows = CSS.supports('field-sizing', 'content');

/** grow fits the textarea to its content in browsers without field-sizing. CSS sets the maximum height. */
function grow(field: HTMLTextAreaElement) {
  if (grows) return;
  field.style.height = 'auto';
  field.style.height = `${field.scrollHeight}px`;
}

/**
 * send submits a message or edit, or schedules the message if `at` is set. If the server rejects an edit
 * or a scheduled message, its text is restored to the composer.
 */
function send(conversation: number, written: ComposerState, { at, silent, unformatted }: SendOptions) {
  const { answers, edits, preview } = written;
  const parse = unformatted ? markdown.value?.asTyped : markdown.value?.parseMarkdown;
  const { text, marks } = isPlain(conversation) || !parse ? written : parse(written);
  const toContent = (w: RichText): Content => ({ text: preview?.addTo(asText(w)) ?? asText(w) });
  const old = edits?.body.content;
  const content = old && takesCaption(old) ? withCaption(old, asText({ text, marks })) : toContent({ text, marks });
  const reply = answers && { seq: answers.seq };
  if (edits) {
    const back = () => {
      editing(conversation).value ??= written;
    };
    const target = { conversation_id: conversation, seq: edits.seq, epoch: written.epoch || undefined };
    if (!sameText(textOf(old), asText({ text, marks }))) {
      const edited = enqueue('Messages.Edit', { ...target, content });
      edited.catch(back);
      void preview?.addLater(
        content.text!,
        edited.then(() => edits),
      );
    } else if (old?.text?.preview && !content.text?.preview) void enqueue('Previews.Set', target);
    editing(conversation).value = undefined;
    return;
  }
  if (at) {
    void sendLater(conversation, { content, reply, at, silent }).catch(() => {
      const existing = draftIn(conversation).text;
      setDraft(
        conversation,
        existing ? { text: `${existing}\n${written.text}` } : { ...asText(written), reply_seq: reply?.seq },
      );
      saveDraft(conversation); // Save now, because the user may have closed the chat already.
    });
  } else {
    for (const [i, part] of splitIntoMessages({ text, marks }, maxTextLength).entries()) {
      const sent = enqueue(
        'Messages.Send',
        { conversation_id: conversation, content: toContent(part), silent, ...(reply && !i && { reply }) },
        { afterSeq: lastSeq(log(conversation).value) ?? 0 },
      );
      void preview?.addLater(toContent(part).text!, sent);
    }
  }
  setDraft(conversation, { text: '', entities: [], reply_seq: undefined });
  saveDraft(conversation);
}
