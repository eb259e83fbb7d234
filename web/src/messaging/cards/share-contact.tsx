// The sheets for sending a contact card: either a user of this server, or a name and a phone number.

import { useSignal } from '@preact/signals';
import type { Contact } from '@kith/sdk/types';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';
import { PeoplePicker } from '../../components/people-picker.tsx';
import { t } from '../../i18n/index.ts';
import { lastSeq } from '@kith/sdk/log';
import { checkOutboxRoom, enqueue } from '../../store/outbox.ts';
import { log, ownName, person } from '../../store/state.ts';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { isPhoneNumber } from './contact-card.tsx';
import { strings } from './strings.ts';

/** Enough for a first and a last name. */
const maxNameLength = 128;

export const shareContact = (conversation: number) => openSheet(() => <ShareUsers conversation={conversation} />);

function send(conversation_id: number, contact: Contact) {
  const afterSeq = lastSeq(log(conversation_id).value) ?? 0;
  void enqueue('Messages.Send', { conversation_id, content: { contact } }, { afterSeq });
  closeSheet();
}

function ShareUsers({ conversation }: { conversation: number }) {
  const form = `share contact ${conversation}`;
  const chosen = useDraft<readonly string[]>(form, 'people', []);
  const query = useSignal('');
  // The card omits the sender's private name for the user, and the phone number, which has its own audience.
  const done = () => {
    if (!checkOutboxRoom()) return;
    clearDraft(form);
    for (const user_id of chosen.value) send(conversation, { user_id, name: ownName(person(user_id)) });
  };
  return (
    <Sheet title={strings.shareContact}>
      <PeoplePicker chosen={chosen} sought={query} hint={t.nameOrUsername} done={done} />
      <footer class="form-actions">
        <button class="button" onClick={() => openSheet(() => <ShareNumber conversation={conversation} />)}>
          {strings.enterNumber}
        </button>
        <button class="button main" disabled={!chosen.value.length} onClick={done}>
          {t.send}
        </button>
      </footer>
    </Sheet>
  );
}

function ShareNumber({ conversation }: { conversation: number }) {
  const submit = (e: Event) => {
    e.preventDefault();
    if (!checkOutboxRoom()) return;
    const fields = new FormData(e.currentTarget as HTMLFormElement);
    send(conversation, { name: String(fields.get('name')).trim(), phone: String(fields.get('phone')).trim() });
  };
  const validate = (field: HTMLInputElement) =>
    field.setCustomValidity(isPhoneNumber(field.value) ? '' : strings.invalidNumber);
  return (
    <Sheet title={strings.shareContact}>
      <form class="form" onSubmit={submit}>
        <label class="field">
          <input
            name="name"
            autofocus
            required
            pattern=".*\S.*"
            autocomplete="off"
            maxLength={maxNameLength}
            placeholder={strings.name}
            aria-label={strings.name}
          />
        </label>
        <label class="field">
          <input
            name="phone"
            type="tel"
            required
            autocomplete="off"
            placeholder={strings.phoneNumber}
            aria-label={strings.phoneNumber}
            onInput={(e) => validate(e.currentTarget)}
          />
        </label>
        <footer class="form-actions">
          <button type="button" class="button" onClick={() => shareContact(conversation)}>
            {t.back}
          </button>
          <button class="button main">{t.send}</button>
        </footer>
      </form>
    </Sheet>
  );
}
