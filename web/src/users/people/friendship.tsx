// The friendship status and actions on a user's profile.

import { useState } from 'preact/hooks';
import type { PendingFriend } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { confirm, openSheet } from '../../ui/sheet.tsx';
import { hasInteracted } from '../../ui/clickjacking.ts';
import { nameOf, person } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { accept, decline, remove, friendPolicy, withdraw } from './friends.ts';
import { pendingFriends } from '../../store/pending-friends.ts';
import { Tags } from './tags.tsx';
import { strings } from './strings.ts';
import { offers } from '../../store/features.ts';
import { usersMay } from '../../store/message-limits.ts';

const openAsking = async (id: string) => openSheet((await import('./friend-request.tsx')).friendRequestSheet(id));

export function Friendship({ id }: { id: string }) {
  const name = nameOf(person(id));
  const request = pendingFriends.value.find((r) => r.user_id === id);
  if (person(id).friend) {
    const end = () =>
      confirm(strings.endFriendshipAsk(name), strings.endFriendshipDescription, strings.endFriendship, () =>
        remove(id),
      );
    return (
      <>
        <FriendshipStatus description={strings.areFriends} act={strings.endFriendship} perform={end} />
        <Tags id={id} />
      </>
    );
  }
  if (request?.sent)
    return <FriendshipStatus description={strings.youAsked} act={strings.takeBack} perform={() => withdraw(id)} />;
  if (request) return <IncomingRequest request={request} name={name} />;
  if (!offers('friends') || !usersMay('create_chats')) return null;
  return (
    <li>
      <button class="wide" onClick={() => void openAsking(id)}>
        <Icon name="people" />
        {strings.askFriend}
      </button>
    </li>
  );
}

const FriendshipStatus = ({ description, act, perform }: { description: string; act: string; perform: () => void }) => (
  <li>
    <Icon name="people" />
    <b class="grow">{description}</b>
    <button class="button little" onClick={perform}>
      {act}
    </button>
  </li>
);

/**
 * IncomingRequest shows a friend request with its message and answers. If the page was opened directly
 * from a link, accepting requires confirmation, to prevent clickjacking.
 */
function IncomingRequest({
  request: { user_id = '', text, answers = [] },
  name,
}: {
  request: PendingFriend;
  name: string;
}) {
  const [query] = useState(hasInteracted);
  const agree = () =>
    query
      ? accept(user_id)
      : confirm(
          strings.wantsFriend(name),
          strings.friendsSee,
          strings.accept,
          () => accept(user_id),
          undefined,
          'main',
        );
  return (
    <li class="friend-request">
      <Icon name="people" />
      <span class="grow">
        <b dir="auto">{strings.wantsFriend(name)}</b>
        {text && <p dir="auto">{text}</p>}
        {answers.length > 0 && (
          <dl class="small">
            {answers.map((a, i) => (
              <>
                <dt class="soft" dir="auto">
                  {friendPolicy.value?.questions?.[i]}
                </dt>
                <dd dir="auto">{a}</dd>
              </>
            ))}
          </dl>
        )}
        <span class="button-pair">
          <button class="button little main" onClick={agree}>
            {strings.accept}
          </button>
          <button class="button little" onClick={() => decline(user_id)}>
            {t.decline}
          </button>
        </span>
      </span>
    </li>
  );
}
