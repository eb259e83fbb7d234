// Whatever the user discards with one tap can be brought back for a few seconds.

import { signal } from '@preact/signals';
import { t } from '../i18n/index.ts';

/** How long the offer lasts, in ms. */
const undoTime = 6000;

const offer = signal<{ undo: () => void; commit?: () => void; timer: number } | undefined>(undefined);

/** offerUndo replaces the current offer. `commit` runs when it is too late to call `undo`. */
export function offerUndo(undo: () => void, commit?: () => void) {
  endOffer();
  offer.value = { undo, commit, timer: self.setTimeout(endOffer, undoTime) };
  addEventListener('pagehide', endOffer);
}

function takeOffer() {
  const taken = offer.peek();
  offer.value = undefined;
  clearTimeout(taken?.timer);
  return taken;
}

function endOffer() {
  takeOffer()?.commit?.();
}

export function UndoOffer() {
  if (!offer.value) return null;
  return (
    <span class="card undo-offer" role="status">
      {t.discarded}
      <button type="button" class="button little" onClick={() => takeOffer()?.undo()}>
        {t.undo}
      </button>
    </span>
  );
}
