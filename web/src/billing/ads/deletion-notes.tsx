// What deleting the account does to the user's money.

import { premium } from '../../store/premium.ts';
import { accountDeletionNotes } from './money.ts';
import { ownAds } from './own.ts';
import { strings } from '../premium/strings.ts';

export function DeletionNotes() {
  const { items = [], deleted = [] } = ownAds.value;
  const { state, active } = premium.value;
  const subscribed = state && state !== 'AWAITING_CHECKOUT';
  const notes = accountDeletionNotes([...items, ...deleted]);
  if (subscribed || active) notes.unshift(subscribed ? strings.endsWithAccount : strings.lostWithAccount);
  return (
    <>
      {notes.map((note, i) => (
        <p key={i} class="small" dir="auto">
          {note}
        </p>
      ))}
    </>
  );
}
