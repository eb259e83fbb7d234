// The rows that the details screens of all chats share.

import { Icon } from '../../ui/icons.tsx';
import { Select } from '../../ui/rows.tsx';
import { panelCoversChat } from '../../ui/side-panel.tsx';
import { useAutoDelete } from '../../components/autodelete.ts';
import { navigate, toChat } from '../../route.ts';
import { openChatSearch } from '../../store/chat-search.ts';
import { searchIn } from '../../store/search.ts';
import { isAssistant, moderates, type Dialog } from '../../store/dialog.ts';
import { enqueue } from '../../store/outbox.ts';
import { formatDuration, t } from '../../i18n/index.ts';
import { detailsButtons } from '../../slots/details.ts';
import './groups.css';

/** ChatActions is the row of buttons below the profile card: calls and search. */
export function ChatActions({ dialog }: { dialog: Dialog }) {
  const conversation = dialog.conversation_id!;
  const search = () => {
    if (panelCoversChat()) navigate(toChat(conversation));
    if (dialog.info?.page_of || isAssistant(dialog.peer))
      searchIn(conversation); // These screens have no search bar.
    else requestAnimationFrame(() => openChatSearch(conversation)); // A covered field cannot take the focus.
  };
  return (
    <div class="chat-actions">
      {detailsButtons.render(dialog)}
      <button onClick={search}>
        <Icon name="search" />
        {t.search}
      </button>
    </div>
  );
}

/**
 * Files links to the chat's shared files. It is hidden for pending message requests, so that a stranger's
 * files are not loaded.
 */
export const Files = ({ dialog: d }: { dialog: Dialog }) =>
  d.side === 'ASKED' ? null : (
    <li>
      <a href={toChat(d.conversation_id!, 'files')}>
        <span class="grow">{t.sharedMedia}</span>
        <span class="value">
          <Icon name="next" small />
        </span>
      </a>
    </li>
  );

const day = 86_400;
const periods = [0, day, 7 * day, 30 * day, 365 * day];

/**
 * AutoDelete is the disappearing messages setting. Either user can change it in a direct chat; other chats
 * require the CHANGE_SETTINGS right.
 */
export function AutoDelete({ dialog: d }: { dialog: Dialog }) {
  const conversation_id = d.conversation_id!;
  const kept = useAutoDelete(conversation_id);
  const now = kept.value;
  if (now === undefined) return null;
  const set = (seconds: number) => {
    kept.value = seconds;
    enqueue('Timers.SetAutoDelete', { conversation_id, seconds }).catch(() => {
      kept.value = now;
    });
  };
  const among = [...new Set([...periods, now])].map(
    (s) => [s, s ? t.afterTime(formatDuration(s)) : t.neverDeleted] as const,
  );
  return (
    <Select
      name={t.autoDelete}
      hint={t.autoDeleteDescription}
      now={now}
      among={among}
      set={d.peer || moderates(d, 'CHANGE_SETTINGS') ? set : undefined}
    />
  );
}
