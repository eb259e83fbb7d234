// The sheet in which the user views and deletes their feedback on recommendations.

import { signal } from '@preact/signals';
import type { RatedItem } from '@kith/sdk/types';
import { call, connected, type KithError } from '../../api/socket.ts';
import { t } from '../../i18n/index.ts';
import { toTribe } from '../../route.ts';
import { lastError } from '../../store/outbox.ts';
import { usePagedQuery } from '../../store/queries.ts';
import { nameOf } from '../../store/state.ts';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { closeSheet, confirm, Sheet } from '../../ui/sheet.tsx';
import { LoadMore } from '../tribes/common.tsx';
import { strings } from './strings.ts';

/** deletions counts the deletions of feedback. The server sends no event for them, so lists use it as their key. */
export const deletions = signal(0);

export function showFailure(error: KithError) {
  lastError.value = error.message;
}

const reloadAfter = (deletion: Promise<unknown>) => deletion.then(() => deletions.value++, showFailure);

const keyOf = ({ feedback = {} }: RatedItem) => feedback.user_id ?? `${feedback.conversation_id} ${feedback.seq}`;

export function FeedbackSheet() {
  return (
    <Sheet title={strings.feedback}>
      <p class="soft pad">{strings.feedbackDescription}</p>
      <FeedbackList key={deletions.value} />
    </Sheet>
  );
}

function FeedbackList() {
  const { list, more } = usePagedQuery(
    (cursor) => call('Discovery.ListFeedback', { cursor }),
    (page) => page.items,
    () => false,
    keyOf,
  );
  if (!list) return connected.value ? null : <p class="pad">{t.offline}</p>;
  if (!list.items.length) return <p class="pad">{strings.noFeedback}</p>;
  const clear = () => reloadAfter(call('Discovery.ClearFeedback', {}));
  const confirmClear = () =>
    confirm(strings.clearFeedbackQuestion, strings.clearFeedbackDescription, strings.clearFeedback, clear);
  return (
    <>
      <div class="scroll pad">
        <Rows>
          {list.items.map((item) => (
            <FeedbackRow key={keyOf(item)} {...item} />
          ))}
        </Rows>
        <LoadMore page={list.page} more={more} />
      </div>
      <footer class="form-actions">
        <button class="button" onClick={confirmClear}>
          {strings.clearFeedback}
        </button>
      </footer>
    </>
  );
}

function FeedbackRow({ feedback = {}, what }: RatedItem) {
  const { conversation_id, seq, user_id, interested } = feedback;
  const label = (
    <RowLabel name={titleOf({ feedback, what })} hint={interested ? strings.interested : strings.notInterested} />
  );
  const href = user_id ? toTribe('of', user_id) : toTribe(conversation_id!, ...(seq ? [seq] : []));
  const remove = () => reloadAfter(call('Discovery.SetFeedback', { conversation_id, seq, user_id }));
  return (
    <li class="feedback-row">
      {what ? (
        <a class="grow" href={href} onClick={closeSheet}>
          {label}
        </a>
      ) : (
        label
      )}
      <button class="icon" aria-label={strings.removeFeedback} onClick={remove}>
        <Icon name="x" />
      </button>
    </li>
  );
}

function titleOf({ feedback, what }: RatedItem): string {
  if (!what) return strings.unavailableItem;
  if (what.person) return nameOf({ ...what.person, user_id: what.person.user_id! });
  return feedback?.seq && !what.meetup ? strings.postIn(what.name!) : what.name!;
}
