// Lists a message's voters, reactions or readers.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call } from '../../api/socket.ts';
import type { Dialog } from '../../store/dialog.ts';
import type { Message } from '@kith/sdk/log';
import { nameOf, person } from '../../store/state.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Sheet } from '../../ui/sheet.tsx';
import { formatList, t } from '../../i18n/index.ts';
import { optionsIn } from './polls.ts';
import type { ParticipantKind } from './open-participants.ts';

/** Participant is a user and a label for their vote, reaction or read status. */
interface Participant {
  user: string;
  what: string;
}
interface Page {
  people: Participant[];
  cursor?: string;
}
type FetchPage = (where: { conversation_id: number; seq: number; cursor?: string }, message: Message) => Promise<Page>;

const kinds: Record<ParticipantKind, FetchPage> = {
  async votes(where, message) {
    const options = optionsIn(message.body);
    const { voters = [], cursor } = await call('Polls.Voters', where);
    return {
      people: voters.map((v) => ({
        user: v.user_id!,
        what: formatList((v.options ?? []).map((o) => options[o - 1] ?? `${o}`)),
      })),
      cursor,
    };
  },
  async reactions(where) {
    const { actors = [], cursor } = await call('Reactions.Actors', where);
    return { people: actors.map((a) => ({ user: a.user_id!, what: (a.emoji ?? []).join(' ') })), cursor };
  },
  async reads({ conversation_id, seq }) {
    const { read = [], delivered = [] } = await call('Receipts.Readers', { conversation_id, seq });
    const all = (users: string[], what: string) => users.map((user) => ({ user, what }));
    return { people: [...all(read, t.read), ...all(delivered, t.delivered)] };
  },
};

/** participantsSheet returns a sheet with a paginated list of the given kind. */
export const participantsSheet = (kind: ParticipantKind, dialog: Dialog, message: Message) => () => {
  const people = useSignal<Participant[] | undefined>(undefined);
  const cursor = useSignal<string | undefined>(undefined);
  const refused = useSignal('');
  const more = async () => {
    try {
      const page = await kinds[kind](
        { conversation_id: dialog.conversation_id!, seq: message.seq, cursor: cursor.value },
        message,
      );
      people.value = [...(people.value ?? []), ...page.people];
      cursor.value = page.cursor;
    } catch (e) {
      refused.value = (e as Error).message;
    }
  };
  useEffect(() => void more(), []);
  return (
    <Sheet title={t.who[kind]}>
      <ul class="rows people scroll">
        {people.value?.map((p) => (
          <li key={p.user}>
            <PersonAvatar id={p.user} size={36} />
            <b class="grow truncate" dir="auto">
              {nameOf(person(p.user))}
            </b>
            <span class="small soft truncate" dir="auto">
              {p.what}
            </span>
          </li>
        ))}
        {cursor.value && (
          <li>
            <button class="button grow" onClick={() => void more()}>
              {t.more}
            </button>
          </li>
        )}
      </ul>
      {(refused.value || people.value?.length === 0) && <p class="pad soft">{refused.value || t.nobody}</p>}
    </Sheet>
  );
};
