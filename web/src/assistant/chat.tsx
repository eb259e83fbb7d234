// The talk with an assistant, with what it can read beside it. It is a direct like any other, so it is also among the chats.

import { useEffect } from 'preact/hooks';
import { open } from '../api/socket.ts';
import type { AssistantItem } from '../api/types.gen.ts';
import { directWith } from '../dialogs/direct.ts';
import { markUnread } from '../dialogs/menu.ts';
import { PersonFace } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { confirm, openSheet, Sheet } from '../ui/sheet.tsx';
import { Choosing } from '../messages/selection-bar.tsx';
import { chosenIn } from '../messages/selection.ts';
import { Composer } from '../messages/composer.tsx';
import { draftIn, longest } from '../messages/drafts.ts';
import { History } from '../messages/history.tsx';
import { PinnedLine } from '../messages/pins.tsx';
import { openPerson } from '../profiles/open.tsx';
import type { Dialog } from '../store/dialog.ts';
import { isMessage } from '../store/log.ts';
import { post, refusal } from '../store/outbox.ts';
import { saidIn } from '../store/pending-messages.ts';
import { log, nameOf, person } from '../store/state.ts';
import { number, t } from '../i18n/index.ts';
import { talkWith } from './ask.ts';
import { Stop } from './answers.tsx';
import { Consent, askConsent, where } from './consent.tsx';
import { Reading, useGrants } from './grants.tsx';
import { growing } from './streaming.ts';
import { assistant, offered } from './catalog.ts';
import { answers } from './entry.tsx';
import { say } from './strings.ts';

/** From so few questions on, the person is told how many are left. */
const few = 5;

/** Talk leads up to the list from which it was opened. */
export function Talk({ id, seq, up }: { id: string; seq?: number; up: string }) {
  const [a, d] = [assistant(id), directWith(id)];
  const name = a?.name ?? nameOf(person(id));
  const agreed = offered.value?.agreed;
  useEffect(() => {
    if (d) markUnread(d, false);
    else if (a && agreed && open.value)
      talkWith(id).catch((no: Error) => {
        refusal.value = no.message;
      });
  }, [Boolean(a), Boolean(d), agreed, open.value]);
  const conversation = d?.conversation_id ?? 0;
  const begun = d && (d.state?.last || log(conversation).value.rows.some(isMessage) || saidIn(conversation).length > 0);
  const chosen = chosenIn(conversation);
  const drawable = answers(); // It is asked for before the first question.
  return (
    <div class="asking">
      <section class={chosen ? 'talk choosing' : 'talk'} aria-label={name}>
        <header class="bar">
          <a class="icon up" href={up} aria-label={t.back}>
            <Icon name="back" />
          </a>
          <button class="title grow" onClick={() => void openPerson(id)}>
            <PersonFace id={id} size={38} />
            <span class="grow">
              <h1 class="who">
                <span class="cut" dir="auto">
                  {name}
                </span>
              </h1>
              <p class="small soft cut">{a && where(a)}</p>
            </span>
          </button>
          {a && <CanRead assistant={a} />}
          {begun && (
            <button class="icon" aria-label={say.afresh} title={say.afresh} onClick={() => askAfresh(conversation)}>
              <Icon name="bin" />
            </button>
          )}
        </header>
        {begun && <PinnedLine conversation={conversation} />}
        {begun && drawable ? (
          <History dialog={d} seq={seq} />
        ) : (
          <div class="scroll greeting" tabIndex={0}>
            {a && !begun && <Welcome assistant={a} />}
          </div>
        )}
        {chosen ? (
          <Choosing dialog={d!} messages={chosen} />
        ) : !offered.value ? null : !a ? (
          <p class="closed small soft">{say.gone}</p>
        ) : agreed ? (
          d && <Asking dialog={d} />
        ) : (
          begun && (
            <div class="side-note">
              <p>{say.agreeFirst(name)}</p>
              <button class="button main" onClick={() => askConsent()}>
                {say.seeWhat}
              </button>
            </div>
          )
        )}
      </section>
      {a && (
        <aside class="may" aria-label={say.canRead}>
          <h2>{say.canRead}</h2>
          <Reading assistant={a} />
        </aside>
      )}
    </div>
  );
}

/** CanRead opens the column beside the talk where there is no room for it. */
function CanRead({ assistant: a }: { assistant: AssistantItem }) {
  const n = useGrants(a.user_id).length;
  const show = () =>
    openSheet(() => (
      <Sheet title={say.canRead}>
        <div class="may scroll">
          <Reading assistant={a} back={show} />
        </div>
      </Sheet>
    ));
  return (
    <button class="button little can-read" aria-haspopup="dialog" onClick={show}>
      {say.canRead}
      <span class={n ? 'badge' : 'soft'}>{number(n)}</span>
    </button>
  );
}

const askAfresh = (conversation_id: number) =>
  confirm(say.afreshAsk, say.afreshSays, say.afresh, () => void post('Directs.Clear', { conversation_id }));

function Welcome({ assistant: a }: { assistant: AssistantItem }) {
  const agreed = offered.value?.agreed;
  return (
    <div>
      <PersonFace id={a.user_id!} size={64} />
      <h2>{agreed ? say.askAnything(a.name ?? '') : say.beforeYouAsk}</h2>
      {a.about && (
        <p class="soft" dir="auto">
          {a.about}
        </p>
      )}
      {agreed ? (
        <p class="small faint">
          {say.readsNothingYet} {say.mayErr}
        </p>
      ) : (
        <Consent />
      )}
    </div>
  );
}

function Asking({ dialog: d }: { dialog: Dialog }) {
  const conversation = d.conversation_id!;
  const left = offered.value?.questions_left ?? 0;
  const long = (draftIn(conversation).text?.length ?? 0) > longest; // In several messages it would be several questions.
  return (
    <>
      <p class="typing" role="status">
        {long ? (
          <span class="wrong">{say.tooLong(longest)}</span>
        ) : (
          left <= few && (left ? say.fewLeft(left) : say.noneLeft)
        )}
      </p>
      <Composer
        dialog={d}
        asks={{
          hint: say.askHint,
          held: long,
          stop: growing(conversation).value.length > 0 && <Stop conversation={conversation} />,
        }}
      />
    </>
  );
}
