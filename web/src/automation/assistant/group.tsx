// Assistants in groups: the add sheet, the data access notice and the profile card.

import type { AssistantItem } from '@kith/sdk/types';
import { showInviteResult } from '../../chats/groups/invite.tsx';
import { invite } from '../../store/acquaintances.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import type { Dialog } from '../../store/dialog.ts';
import { t } from '../../i18n/index.ts';
import { askConsent, Policy, modelLocation } from './consent.tsx';
import { grantSheet, rangeLabel, revoke, expiryLabel, useGrants } from './grants.tsx';
import { assistant, catalog } from '../../store/assistants.ts';
import { strings } from './strings.ts';
import { labels } from './labels.ts';

/** addAssistantSheet returns a sheet for adding one of the given assistants to a group. */
export const addAssistantSheet = (conversation: number, among: readonly AssistantItem[]) => () => {
  const add = (id: string) => {
    closeSheet();
    invite(conversation, [id]).then(
      (absent) => showInviteResult(conversation, absent, false),
      () => {},
    ); // The outbox reports the error.
  };
  return (
    <Sheet title={labels.addAssistant}>
      <p class="pad soft">{strings.inGroups}</p>
      <ul class="rows people scroll">
        {among.map((a) => (
          <li key={a.user_id}>
            <PersonAvatar id={a.user_id!} size={36} />
            <RowLabel name={a.name ?? ''} hint={modelLocation(a)} />
            <button class="button main" aria-label={`${t.add}: ${a.name}`} onClick={() => add(a.user_id!)}>
              {t.add}
            </button>
          </li>
        ))}
      </ul>
    </Sheet>
  );
};

/** MentionNotice shows what an assistant will read while the user is writing a message to it. */
export function MentionNotice({ dialog: d, id }: { dialog: Dialog; id: string }) {
  const a = assistant(id);
  const given = useGrants(id).find((g) => g.conversation_id === d.conversation_id);
  if (!a) return null;
  const name = a.name ?? '';
  const [description, action, act] = !catalog.value?.agreed
    ? [strings.agreeFirst(name), strings.seeWhat, () => askConsent()]
    : given
      ? [
          `${strings.readsGroup(name)} ${rangeLabel(given)} · ${expiryLabel(given)}`,
          strings.takeBack,
          () => revoke(given),
        ]
      : [
          strings.readsQuestion(name),
          a.scopes?.includes('CONVERSATION') && !d.info?.protected && strings.letReadGroup,
          () => openSheet(grantSheet(a, d)),
        ];
  return (
    <li class="mention-notice small">
      <Icon name="ask" small />
      <span class="grow">{description}</span>
      {action && (
        <button class="button little" onClick={act}>
          {action}
        </button>
      )}
    </li>
  );
}

/** AssistantDetails replaces the friend and block actions on an assistant's profile card. */
export function AssistantDetails({ id }: { id: string }) {
  const a = assistant(id);
  return (
    <>
      <li>
        <Icon name="ask" />
        <RowLabel name={strings.notAPerson} hint={strings.mayErr} />
      </li>
      {a && (
        <li>
          <Icon name={a.local ? 'shield' : 'share'} />
          <span class="grow">
            <b>{strings.model}</b>
            <br />
            <span class="small soft">
              {modelLocation(a)} <Policy of={a} />
            </span>
          </span>
        </li>
      )}
    </>
  );
}
