// The assistant chat and its data access panel. It is an ordinary direct chat, so it also appears in the
// chat list.

import { useEffect } from 'preact/hooks';
import { connected } from '../../api/socket.ts';
import type { AssistantItem } from '@kith/sdk/types';
import { directWith, mayMessage } from '../../store/directs.ts';
import { markUnread } from '../../store/chat-settings.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { confirm, openSheet, Sheet } from '../../ui/sheet.tsx';
import { SelectionBar } from '../../messaging/messages/selection-bar.tsx';
import { selectedIn } from '../../messaging/messages/selection.ts';
import { Composer } from '../../messaging/messages/composer.tsx';
import { draftIn, maxTextLength } from '../../store/drafts.ts';
import { History } from '../../messaging/messages/history.tsx';
import { PinnedBar } from '../../messaging/messages/pins.tsx';
import type { Dialog } from '../../store/dialog.ts';
import { isMessage } from '@kith/sdk/log';
import { enqueue, lastError } from '../../store/outbox.ts';
import { pendingMessages } from '../../store/pending-messages.ts';
import { log, nameOf, person } from '../../store/state.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import { openAssistantChat } from './ask.ts';
import { Stop } from './answers.tsx';
import { Consent, askConsent, modelLocation } from './consent.tsx';
import { GrantList, useGrants } from './grants.tsx';
import { streamsIn } from '../../messaging/messages/streams.tsx';
import { assistant, catalog } from '../../store/assistants.ts';
import { openPerson } from '../../slots/people.ts';
import { answersModule } from './entry.tsx';
import { strings } from './strings.ts';

/** The remaining quota is shown once it drops to this number of questions. */
const few = 5;

/** AssistantChat renders the chat with assistant `id`. `up` is the URL of the back button. */
export function AssistantChat({ id, seq, up }: { id: string; seq?: number; up: string }) {
  const [a, d] = [assistant(id), directWith(id)];
  const name = a?.name ?? nameOf(person(id));
  const agreed = catalog.value?.agreed;
  const mayChat = mayMessage(id);
  useEffect(() => {
    if (d) markUnread(d, false);
    else if (a && agreed && mayChat && connected.value)
      openAssistantChat(id).catch((error: Error) => {
        lastError.value = error.message;
      });
  }, [Boolean(a), Boolean(d), agreed, mayChat, connected.value]);
  const conversation = d?.conversation_id ?? 0;
  const begun =
    d && (d.state?.last || log(conversation).value.rows.some(isMessage) || pendingMessages(conversation).length > 0);
  const chosen = selectedIn(conversation);
  const drawable = answersModule(); // Preload the renderer before the first question.
  return (
    <div class="assistant-chat">
      <section class={chosen ? 'main-pane choosing' : 'main-pane'} aria-label={name}>
        <header class="bar">
          <a class="icon up" href={up} aria-label={t.back}>
            <Icon name="back" />
          </a>
          <button class="title grow" onClick={() => void openPerson(id)}>
            <PersonAvatar id={id} size={38} />
            <span class="grow">
              <h1 class="headline">
                <span class="truncate" dir="auto">
                  {name}
                </span>
              </h1>
              <p class="small soft truncate">{a && modelLocation(a)}</p>
            </span>
          </button>
          {a && <GrantsButton assistant={a} />}
          {begun && (
            <button
              class="icon"
              aria-label={strings.afresh}
              title={strings.afresh}
              onClick={() => askAfresh(conversation)}
            >
              <Icon name="bin" />
            </button>
          )}
        </header>
        {begun && <PinnedBar conversation={conversation} />}
        {begun && drawable ? (
          <History dialog={d} seq={seq} />
        ) : (
          <div class="scroll greeting" tabIndex={0}>
            {a && !begun && mayChat && <Welcome assistant={a} />}
          </div>
        )}
        {chosen ? (
          <SelectionBar dialog={d!} messages={chosen} />
        ) : !catalog.value ? null : !a ? (
          <p class="closed small soft">{strings.gone}</p>
        ) : !mayChat ? (
          <p class="closed small soft">{strings.cannotStart}</p>
        ) : agreed ? (
          d && <QuestionComposer dialog={d} />
        ) : (
          begun && (
            <div class="side-note">
              <p>{strings.agreeFirst(name)}</p>
              <button class="button main" onClick={() => askConsent()}>
                {strings.seeWhat}
              </button>
            </div>
          )
        )}
      </section>
      {a && (
        <aside class="grant-list" aria-label={strings.canRead}>
          <h2>{strings.canRead}</h2>
          <GrantList assistant={a} />
        </aside>
      )}
    </div>
  );
}

/** GrantsButton opens the data access panel as a sheet on narrow screens. */
function GrantsButton({ assistant: a }: { assistant: AssistantItem }) {
  const n = useGrants(a.user_id).length;
  const show = () =>
    openSheet(() => (
      <Sheet title={strings.canRead}>
        <div class="grant-list scroll">
          <GrantList assistant={a} back={show} />
        </div>
      </Sheet>
    ));
  return (
    <button class="button little can-read" aria-haspopup="dialog" onClick={show}>
      {strings.canRead}
      <span class={n ? 'badge' : 'soft'}>{formatNumber(n)}</span>
    </button>
  );
}

const askAfresh = (conversation_id: number) =>
  confirm(
    strings.afreshAsk,
    strings.afreshDescription,
    strings.afresh,
    () => void enqueue('Directs.Clear', { conversation_id }),
  );

function Welcome({ assistant: a }: { assistant: AssistantItem }) {
  const agreed = catalog.value?.agreed;
  return (
    <div>
      <PersonAvatar id={a.user_id!} size={64} />
      <h2>{agreed ? strings.askAnything(a.name ?? '') : strings.beforeYouAsk}</h2>
      {a.about && (
        <p class="soft" dir="auto">
          {a.about}
        </p>
      )}
      {agreed ? (
        <p class="small faint">
          {strings.readsNothingYet} {strings.mayErr}
        </p>
      ) : (
        <Consent />
      )}
    </div>
  );
}

function QuestionComposer({ dialog: d }: { dialog: Dialog }) {
  const conversation = d.conversation_id!;
  const left = catalog.value?.questions_left ?? 0;
  const stoppable = streamsIn(conversation).value.flatMap((stream) => (stream.canStop ? stream.id : []));
  /** Long text cannot be split as in other chats, because each part would become a separate question. */
  const long = (draftIn(conversation).text?.length ?? 0) > maxTextLength;
  return (
    <>
      <p class="typing" role="status">
        {long ? (
          <span class="error-text">{strings.tooLong(maxTextLength)}</span>
        ) : (
          left <= few && (left ? strings.fewLeft(left) : strings.noneLeft)
        )}
      </p>
      <Composer
        dialog={d}
        asks={{
          hint: strings.askHint,
          held: long,
          stop: stoppable.length > 0 && <Stop conversation={conversation} questions={stoppable} />,
        }}
      />
    </>
  );
}
