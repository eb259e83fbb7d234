// The follow and unfollow actions on a user's profile.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import { commonGroups } from '../../store/acquaintances.ts';
import { Icon } from '../../ui/icons.tsx';
import { closeSheet } from '../../ui/sheet.tsx';
import { navigate, route, toChat, toTribe } from '../../route.ts';
import { enqueue } from '../../store/outbox.ts';
import { scheduleSync } from '../../store/sync.ts';
import { pageOf } from '../../store/follows.ts';
import { strings } from './strings.ts';
import { usersMay } from '../../store/message-limits.ts';

export function FollowButton({ id }: { id: string }) {
  const page = pageOf(id);
  const requested = useSignal(false);
  const ask = () =>
    call('Pages.Get', { user_id: id }).then(
      (r) => {
        requested.value = Boolean(r.asked);
      },
      () => {},
    );
  useEffect(() => {
    if (connected.value && !page) void ask();
  }, [id, !page, connected.value]);
  const end = () => {
    requested.value = false;
    void enqueue('Pages.Unfollow', { user_id: id }).then(scheduleSync, ask);
  };
  if (page) {
    return (
      <li>
        <button
          class="wide"
          onClick={() => {
            closeSheet();
            navigate(toChat(page.conversation_id!));
          }}
        >
          <Icon name="megaphone" />
          {strings.youFollow}
        </button>
        {usersMay('change_members') && (
          <button class="button little" onClick={end}>
            {strings.unfollow}
          </button>
        )}
      </li>
    );
  }
  const posts = (
    <li>
      <a href={toTribe('of', id)} onClick={closeSheet}>
        <Icon name="globe" />
        {strings.publicPosts}
      </a>
    </li>
  );
  if (!usersMay('create_chats') || !usersMay('change_members')) return posts;
  if (requested.value)
    return (
      <>
        <li>
          <Icon name="megaphone" />
          <b class="grow">{strings.askedToFollow}</b>
          <button class="button little" onClick={end}>
            {strings.takeBack}
          </button>
        </li>
        {posts}
      </>
    );
  const follow = () => {
    const here = route.value.at === 'chat' ? route.value.conversation : undefined;
    enqueue('Pages.Follow', { user_id: id, conversation_id: commonGroups(id)[0]?.conversation_id ?? here }).then(
      (r) => {
        requested.value = !r.conversation_id;
        scheduleSync();
      },
      () => {},
    ); // The outbox reports the error.
  };
  return (
    <>
      <li>
        <button class="wide" onClick={follow}>
          <Icon name="megaphone" />
          {strings.follow}
        </button>
      </li>
      {posts}
    </>
  );
}
