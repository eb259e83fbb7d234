// What one can do with somebody, besides writing to them.

import { signal } from '@preact/signals';
import { call } from '../api/socket.ts';
import { directWith } from '../dialogs/direct.ts';
import { Icon } from '../ui/icons.tsx';
import { Lazy } from '../ui/lazy.tsx';
import { Switch } from '../ui/rows.tsx';
import { confirm, openSheet } from '../ui/sheet.tsx';
import { isAssistant, type Dialog } from '../store/dialog.ts';
import { post } from '../store/outbox.ts';
import { change, learn, nameOf, person } from '../store/state.ts';
import { soon } from '../store/sync.ts';
import { t } from '../i18n/all.ts';
import { TooYoung } from './report-age.tsx';
import { Following } from './follow-button.tsx';
import { Friendship } from './friendship.tsx';
import { say } from './strings.ts';

const openNaming = async (id: string) => openSheet((await import('./contact-name.tsx')).naming(id));

export function Ways({ id }: { id: string }) {
  const { contact_name, blocked } = person(id);
  if (isAssistant(id)) return <Lazy load={() => import('../assistant/group.tsx')} what="Facts" props={{ id }} quiet />;
  return (
    <>
      {!blocked && <Friendship id={id} />}
      {!blocked && <Following id={id} />}
      <li>
        <button class="wide" onClick={() => void openNaming(id)}>
          <Icon name={contact_name ? 'write' : 'plus'} />
          {contact_name ? say.rename : say.saveContact}
        </button>
      </li>
      <TooYoung id={id} />
      <li>
        <button class={blocked ? 'wide' : 'bad'} onClick={() => (blocked ? unblock(id) : askBlock(id))}>
          <Icon name="block" />
          {blocked ? t.unblock : t.block}
        </button>
      </li>
    </>
  );
}

/** askBlock blocks somebody, if the person is sure. */
export function askBlock(id: string) {
  const groups = signal<readonly number[]>([]);
  const leaves = signal(false);
  // Without a connection they can still block.
  call('Groups.AddedBy', { user_id: id }).then(
    ({ conversation_ids = [] }) => {
      groups.value = conversation_ids;
    },
    () => {},
  );
  const Leaving = () =>
    groups.value.length > 0 && (
      <ul class="rows">
        <Switch
          name={say.leaveTheirs(groups.value.length)}
          on={leaves.value}
          set={(on) => {
            leaves.value = on;
          }}
        />
      </ul>
    );
  confirm(
    say.blockAsk(nameOf(person(id))),
    `${say.blockMeans} ${directWith(id)?.side === 'ASKED' ? say.requestGoes : say.chatStays}`,
    t.block,
    () => {
      turn(id, true);
      if (leaves.value)
        for (const conversation_id of groups.value) void post('Groups.Leave', { conversation_id }).catch(() => {}); // The page shows the server's sentence.
    },
    <Leaving />,
  );
}
export const unblock = (id: string) => turn(id, false);

/** askClear deletes what two people have written to each other, if the person is sure. */
export const askClear = ({ conversation_id = 0, peer = '' }: Dialog) =>
  confirm(
    say.clearAsk(nameOf(person(peer))),
    say.clearMeans,
    t.delete,
    () => void post('Directs.Clear', { conversation_id }),
  );

function turn(user_id: string, blocked: boolean) {
  learn([{ user_id, blocked }]);
  const direct = directWith(user_id);
  if (direct) change(direct.conversation_id!, (d) => ({ ...d, side: blocked ? 'CLOSED' : undefined }));
  post(blocked ? 'Privacy.Block' : 'Privacy.Unblock', { user_id }).catch(() => {
    // The page shows the server's sentence.
    learn([{ user_id, blocked: !blocked }]);
    soon();
  });
}
