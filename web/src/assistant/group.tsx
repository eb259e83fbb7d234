// An assistant among people: adding it to a group, what it reads there, and its card.

import type { AssistantItem } from '../api/types.gen.ts';
import { sayWhoNot } from '../groups/invite.tsx';
import { invite } from '../groups/acquaintances.ts';
import { PersonFace } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { Name } from '../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../ui/sheet.tsx';
import type { Dialog } from '../store/dialog.ts';
import { t } from '../i18n/all.ts';
import { askConsent, Policy, where } from './consent.tsx';
import { granting, range, revoke, untilWhen, useGrants } from './grants.tsx';
import { assistant, offered } from './catalog.ts';
import { say } from './strings.ts';

/** adding returns the sheet in which one of some assistants is added to a group. */
export const adding = (conversation: number, among: readonly AssistantItem[]) => () => {
  const add = (id: string) => {
    closeSheet();
    invite(conversation, [id]).then(
      (absent) => sayWhoNot(conversation, absent, false),
      () => {},
    ); // The page shows the server's sentence.
  };
  return (
    <Sheet title={t.addAssistant}>
      <p class="pad soft">{say.inGroups}</p>
      <ul class="rows people scroll">
        {among.map((a) => (
          <li key={a.user_id}>
            <PersonFace id={a.user_id!} size={36} />
            <Name name={a.name ?? ''} hint={where(a)} />
            <button class="button main" aria-label={`${t.add}: ${a.name}`} onClick={() => add(a.user_id!)}>
              {t.add}
            </button>
          </li>
        ))}
      </ul>
    </Sheet>
  );
};

/** Addressing tells whoever is about to mention an assistant what it will read. */
export function Addressing({ dialog: d, id }: { dialog: Dialog; id: string }) {
  const a = assistant(id);
  const given = useGrants(id).find((g) => g.conversation_id === d.conversation_id);
  if (!a) return null;
  const name = a.name ?? '';
  const [says, action, act] = !offered.value?.agreed
    ? [say.agreeFirst(name), say.seeWhat, () => askConsent()]
    : given
      ? [`${say.readsGroup(name)} ${range(given)} · ${untilWhen(given)}`, say.takeBack, () => revoke(given)]
      : [
          say.readsQuestion(name),
          a.scopes?.includes('CONVERSATION') && !d.info?.protected && say.letReadGroup,
          () => openSheet(granting(a, d)),
        ];
  return (
    <li class="addressing small">
      <Icon name="ask" small />
      <span class="grow">{says}</span>
      {action && (
        <button class="button little" onClick={act}>
          {action}
        </button>
      )}
    </li>
  );
}

/** Facts are the rows of its card, where a person has friendship and blocking. */
export function Facts({ id }: { id: string }) {
  const a = assistant(id);
  return (
    <>
      <li>
        <Icon name="ask" />
        <Name name={say.notAPerson} hint={say.mayErr} />
      </li>
      {a && (
        <li>
          <Icon name={a.local ? 'shield' : 'share'} />
          <span class="grow">
            <b>{say.model}</b>
            <br />
            <span class="small soft">
              {where(a)} <Policy of={a} />
            </span>
          </span>
        </li>
      )}
    </>
  );
}
