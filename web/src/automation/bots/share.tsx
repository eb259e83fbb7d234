// Asks for confirmation before a reply keyboard's button sends the user's phone number or location.

import { useSignal } from '@preact/signals';
import { isPhoneNumber } from '../../messaging/cards/contact-card.tsx';
import { t } from '../../i18n/index.ts';
import { locate, type Failure } from '../../location/live/sender.ts';
import { failureMessage } from '../../location/live/strings.ts';
import { me, ownName, person } from '../../store/state.ts';
import { closeSheet, confirm, openSheet, Sheet } from '../../ui/sheet.tsx';
import { showToast } from './callback.tsx';
import { sendMessage } from './send.ts';
import { strings } from './strings.ts';

export function confirmLocation(conversation: number) {
  const send = () =>
    locate().then(
      ({ latitude, longitude, accuracy_m }) =>
        sendMessage(conversation, { location: { latitude, longitude, accuracy_m } }),
      (failure: Failure) => showToast(failureMessage(failure)),
    );
  confirm(strings.shareLocation, strings.shareLocationHint, strings.share, send, undefined, 'main');
}

export const confirmContact = (conversation: number) => openSheet(() => <SharePhone conversation={conversation} />);

/** SharePhone asks for the number, because the server stores only a hash of the verified one. */
function SharePhone({ conversation }: { conversation: number }) {
  const self = person(me.value);
  const phone = useSignal(self.phone_number ?? '');
  const submit = (e: Event) => {
    e.preventDefault();
    sendMessage(conversation, { contact: { user_id: self.user_id, name: ownName(self), phone: phone.value.trim() } });
    closeSheet();
  };
  return (
    <Sheet title={strings.sharePhone}>
      <form class="form" onSubmit={submit}>
        <p class="soft">{strings.sharePhoneHint}</p>
        <label class="field">
          <input
            type="tel"
            autofocus
            autocomplete="tel"
            placeholder={strings.phoneNumber}
            aria-label={strings.phoneNumber}
            value={phone.value}
            onInput={(e) => {
              phone.value = e.currentTarget.value;
            }}
          />
        </label>
        <footer class="form-actions">
          <button type="button" class="button" onClick={closeSheet}>
            {t.cancel}
          </button>
          <button class="button main" disabled={!isPhoneNumber(phone.value)}>
            {strings.share}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}
