// Whether the person follows somebody, and so reads their page.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, open } from '../api/socket.ts';
import { inCommon } from '../groups/acquaintances.ts';
import { Icon } from '../ui/icons.tsx';
import { closeSheet } from '../ui/sheet.tsx';
import { go, route, toChat, toTribe } from '../route.ts';
import { post } from '../store/outbox.ts';
import { soon } from '../store/sync.ts';
import { pageOf } from './follows.ts';
import { say } from './strings.ts';

export function Following({ id }: { id: string }) {
  const page = pageOf(id);
  const asked = useSignal(false);
  const ask = () =>
    call('Pages.Get', { user_id: id }).then(
      (r) => {
        asked.value = Boolean(r.asked);
      },
      () => {},
    );
  useEffect(() => {
    if (open.value && !page) void ask();
  }, [id, !page, open.value]);
  const end = () => {
    asked.value = false;
    void post('Pages.Unfollow', { user_id: id }).then(soon, ask);
  };
  if (page) {
    return (
      <li>
        <button
          class="wide"
          onClick={() => {
            closeSheet();
            go(toChat(page.conversation_id!));
          }}
        >
          <Icon name="megaphone" />
          {say.youFollow}
        </button>
        <button class="button little" onClick={end}>
          {say.unfollow}
        </button>
      </li>
    );
  }
  const posts = (
    <li>
      <a href={toTribe('of', id)} onClick={closeSheet}>
        <Icon name="globe" />
        {say.publicPosts}
      </a>
    </li>
  );
  if (asked.value)
    return (
      <>
        <li>
          <Icon name="megaphone" />
          <b class="grow">{say.askedToFollow}</b>
          <button class="button little" onClick={end}>
            {say.takeBack}
          </button>
        </li>
        {posts}
      </>
    );
  const follow = () => {
    const here = route.value.at === 'chat' ? route.value.conversation : undefined;
    post('Pages.Follow', { user_id: id, conversation_id: inCommon(id)[0]?.conversation_id ?? here }).then(
      (r) => {
        asked.value = !r.conversation_id;
        soon();
      },
      () => {},
    ); // The page shows the server's sentence.
  };
  return (
    <>
      <li>
        <button class="wide" onClick={follow}>
          <Icon name="megaphone" />
          {say.follow}
        </button>
      </li>
      {posts}
    </>
  );
}
