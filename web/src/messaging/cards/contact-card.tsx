// The card of a shared contact.

import type { Contact } from '@kith/sdk/types';
import { truncate } from '../../components/text/preview.ts';
import { compactNumber } from '../../i18n/digits.ts';
import { openPerson } from '../../slots/people.ts';
import { Avatar, PersonAvatar } from '../../ui/avatar.tsx';
import { strings } from './strings.ts';

/** isPhoneNumber accepts only digits and separators, so that a card cannot dial a service code such as *21*. */
export const isPhoneNumber = (text: string) => /^\+?\d{3,20}$/.test(compactNumber(text));

export function ContactCard({ name: fullName, phone, user_id }: Contact) {
  const name = truncate(fullName);
  return (
    <>
      {user_id ? <PersonAvatar id={user_id} size={44} /> : <Avatar id={name} name={name} size={44} />}
      <span class="grow">
        <b class="truncate" dir="auto">
          {name}
        </b>
        {phone && (
          <a
            class="truncate"
            dir="ltr"
            tabIndex={-1}
            href={isPhoneNumber(phone) ? `tel:${compactNumber(phone)}` : undefined}
          >
            {truncate(phone.replace(/\p{Cf}/gu, ''))}
          </a>
        )}
        {user_id && (
          <button tabIndex={-1} onClick={() => void openPerson(user_id)}>
            {strings.viewProfile}
          </button>
        )}
      </span>
    </>
  );
}
