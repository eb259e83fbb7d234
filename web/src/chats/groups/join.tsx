// The screen that non-members see for a chat: a preview with a join button, or an explanation of why they
// have no access.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected, type KithError } from '../../api/socket.ts';
import type { GetGroupResponse } from '@kith/sdk/types';
import { captionOf } from '../../store/message-content.ts';
import { report } from '../../slots/reports.ts';
import { Icon } from '../../ui/icons.tsx';
import { fullPreviewText } from '../../components/text/preview.ts';
import { PublicChat } from './public-chat.tsx';
import { closeChat, navigate, route, toChat, toTribe } from '../../route.ts';
import type { Dialog } from '../../store/dialog.ts';
import { enqueue, type OutboxItem } from '../../store/outbox.ts';
import { pendingMessages } from '../../store/pending-messages.ts';
import { nameOf, person } from '../../store/state.ts';
import { onEvent, scheduleSync } from '../../store/sync.ts';
import { formatFutureTime, t } from '../../i18n/index.ts';
import { invitations } from '../../store/invitations.ts';
import { GroupHeader } from './header.tsx';
import { departures } from './presence.ts';
import { discardWithUndo } from '../../messaging/files/unsend.ts';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import { strings } from './strings.ts';
import { UnsentDraft } from '../../components/unsent-text.tsx';
import { openPerson } from '../../slots/people.ts';
import { usersMay } from '../../store/message-limits.ts';

export function JoinScreen({ conversation: conversation_id, link }: { conversation: number; link?: string }) {
  const group = useSignal<GetGroupResponse | undefined>(undefined);
  const refused = useSignal('');
  const back = useSignal(0); // When the user's ban ends, in Unix ms. Taken from the error.
  const ask = () =>
    void call('Groups.Get', { conversation_id, link }).then(
      (r) => {
        group.value = r;
      },
      (error: KithError) => {
        if (error.retryable) return;
        group.value = undefined;
        refused.value = error.code;
        back.value = Date.parse(error.params?.until ?? '') || 0;
      },
    );
  useEffect(
    () =>
      onEvent((event) => {
        if (event.type === 'JoinRequestEnded') ask();
      }),
    [conversation_id, link],
  );
  useEffect(() => {
    group.value = undefined;
    refused.value = '';
    if (connected.value) ask();
  }, [conversation_id, link, connected.value, departures.value]);
  useEffect(() => {
    // The ID may belong to a room. A `denied` error from Rooms.Get also confirms that.
    const toRoom = () => {
      if (location.hash === toChat(conversation_id)) location.replace(toChat(conversation_id, 'room'));
    };
    if (refused.value === 'not_found')
      call('Rooms.Get', { conversation_id }).then(toRoom, (error: KithError) => {
        if (error.code === 'denied') toRoom();
      });
  }, [refused.value]);
  useEffect(() => {
    // The ID may belong to a comment thread. Reminder notifications carry only the thread and seq, so look
    // up the reminder to find the post.
    const here = location.hash;
    if (refused.value === 'not_found')
      Promise.all([call('Reminders.List', {}), import('../../messaging/messages/quotes.ts')]).then(
        ([{ reminders }, { toMessage }]) => {
          const quote = reminders?.find((r) => r.quote?.parent_id && toChat(r.conversation_id!, r.seq) === here)?.quote;
          if (quote && location.hash === here) location.replace(toMessage(quote));
        },
        () => {},
      );
  }, [refused.value]);
  const join = () => void enqueue('Groups.Join', { conversation_id, link }).then(scheduleSync, ask);
  const was = departures.value.get(conversation_id);
  useEffect(() => {
    if (was?.unsaid) closeChat(conversation_id);
  }, [was]); // Declined or blocked requests and pages need no explanation.
  useEffect(() => {
    // Redirect tribes to their own screen. Invite links stay here, because a hidden tribe is visible only
    // with the link.
    const { seq } = route.value as { seq?: number };
    if (group.value?.type === 'TRIBE' && !link)
      location.replace(seq ? toTribe(conversation_id, seq) : toTribe(conversation_id));
  }, [group.value]);
  const joinable = group.value && !group.value.role;
  const invited = invitations.value.find((i) => i.conversation_id === conversation_id);
  const decline = () => {
    navigate('#/');
    void enqueue('Groups.Decline', { conversation_id });
  };
  const removed = was?.why === 'removed' || refused.value === 'denied';
  const controls =
    joinable &&
    usersMay('change_members') &&
    (group.value!.needs_approval ? (
      <JoinRequestForm group={group.value!} link={link} done={ask} />
    ) : (
      <p class="button-pair">
        {invited && (
          <button class="button" onClick={decline}>
            {t.decline}
          </button>
        )}
        <button class="button main" disabled={!connected.value} onClick={join}>
          {group.value!.type === 'CHANNEL' ? t.subscribe : t.join}
        </button>
      </p>
    ));
  const unsent = pendingMessages(conversation_id)
    .filter((s) => s.error)
    .map((s) => <UnsentMessage key={s.id} sending={s} />);
  if (joinable && group.value!.username)
    return (
      <PublicChat group={group.value!} recheck={ask}>
        {unsent}
        <UnsentDraft conversation={conversation_id} />
        {controls}
      </PublicChat>
    );
  return (
    <section class="main-pane empty">
      {joinable ? (
        <div class="card join-card">
          <GroupHeader dialog={asDialog(group.value!)} description={group.value!.announcement}>
            {was && <p class="small soft">{t.parted[was.why](was.name)}</p>}
            {invited && (
              <p class="small">
                <button class="mention" dir="auto" onClick={() => void openPerson(invited.by!)}>
                  {t.invitedBy(nameOf(person(invited.by!)))}
                </button>
              </p>
            )}
            {'seq' in route.value && route.value.seq && <p class="small soft">{t.joinToSeeMessage}</p>}
            {controls}
            <a class="button plain" href="#/">
              {t.backToChats}
            </a>
            <button class="button plain little" onClick={() => report({ conversation_id, link })}>
              <Icon name="flag" small />
              {t.report}
            </button>
          </GroupHeader>
        </div>
      ) : (
        (was || refused.value === 'denied' || refused.value === 'not_found') && (
          <div class="empty-state grow pad">
            <Icon name="chats" />
            <h1 dir="auto">
              {was ? t.parted[was.why](was.name) : removed ? t.youWereRemoved : link ? strings.deadLink : t.notHere}
            </h1>
            <p class="small soft">
              {removed
                ? back.value
                  ? strings.comeBack(formatFutureTime(back.value))
                  : t.onlyByAdmin
                : !was && (link ? strings.deadLinkDescription : t.notHereDescription)}
            </p>
            <a class="button" href="#/">
              {t.backToChats}
            </a>
          </div>
        )
      )}
      {unsent}
      <UnsentDraft conversation={conversation_id} />
    </section>
  );
}

/** JoinRequestForm sends or cancels a request to join a chat that requires approval. */
function JoinRequestForm({
  group: { conversation_id = 0, type, requested, declined_until },
  link,
  done,
}: {
  group: GetGroupResponse;
  link?: string;
  done: () => void;
}) {
  const text = useDraft(`join ${conversation_id}`, 'text', '');
  const question = useSignal('');
  useEffect(() => {
    if (type === 'TRIBE')
      call('Tribes.Get', { conversation_id, link }).then(
        (r) => {
          question.value = r.question ?? '';
        },
        () => {},
      );
  }, [conversation_id, link]);
  const send = (e: Event) => {
    e.preventDefault();
    (requested
      ? enqueue('Groups.WithdrawRequest', { conversation_id })
      : submitDraft(
          `join ${conversation_id}`,
          enqueue('Groups.AskToJoin', { conversation_id, link, text: text.value.trim() }),
        )
    ).then(done, done);
  };
  if (declined_until)
    return (
      <p class="small soft" role="status">
        {strings.requestDeclined(formatFutureTime(declined_until))}
      </p>
    );
  return (
    <form class="action-group" onSubmit={send}>
      {question.value && !requested && <p dir="auto">{question.value}</p>}
      {requested ? (
        <p class="small soft" role="status">
          {strings.requested}
        </p>
      ) : (
        <label class="field tall">
          <textarea
            rows={3}
            maxLength={500}
            placeholder={strings.fewWords}
            aria-label={strings.fewWords}
            dir="auto"
            value={text.value}
            onInput={(e) => {
              text.value = e.currentTarget.value;
            }}
          />
        </label>
      )}
      <p class="button-pair">
        <button class={`button${requested ? '' : ' main'}`} disabled={!connected.value}>
          {requested ? strings.withdraw : strings.askToJoin}
        </button>
      </p>
    </form>
  );
}

/** UnsentMessage shows a message that was still pending when the user was removed. */
function UnsentMessage({
  sending: {
    id,
    request: { content },
  },
}: {
  sending: OutboxItem<'Messages.Send'>;
}) {
  const text = content?.text?.text ?? captionOf(content);
  return (
    <div class="card join-card left" role="group" aria-label={t.wasNotSent}>
      <p class="small error-text">{t.wasNotSent}</p>
      <p dir="auto">{content?.text?.text ?? fullPreviewText({ content })}</p>
      <p class="button-pair">
        {text && (
          <button class="button" onClick={() => void navigator.clipboard.writeText(text)}>
            {t.copy}
          </button>
        )}
        <button class="button" onClick={() => void discardWithUndo(id)}>
          {t.discard}
        </button>
      </p>
    </div>
  );
}

/** asDialog converts a group to a minimal Dialog for display. */
export const asDialog = ({ conversation_id, name, photo, type, members }: GetGroupResponse): Dialog => ({
  conversation_id,
  info: { name, photo, type, members },
});
