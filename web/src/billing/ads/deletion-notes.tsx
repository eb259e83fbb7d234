// What deleting the account does to the user's ads.

import { accountDeletionNotes } from './money.ts';
import { ownAds } from './own.ts';

export function AdDeletionNotes() {
  const { items = [], deleted = [] } = ownAds.value;
  const notes = accountDeletionNotes([...items, ...deleted]);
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
