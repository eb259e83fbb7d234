// The editor for private places, where the user is always hidden. They are stored only in this browser.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { Icon } from '../../../ui/icons.tsx';
import { RowLabel } from '../../../ui/rows.tsx';
import { openSheet, Sheet } from '../../../ui/sheet.tsx';
import { locale } from '../../../i18n/index.ts';
import { markPrivate, locationError, unmarkPrivate } from '../locate.ts';
import { loadLocalState, localStateVersion } from '../../../store/nearby.ts';
import { hasConsent, attempt, busy, locationErrorMessage } from '../visibility.tsx';
import { strings as common } from '../strings.ts';
import { strings } from './strings.ts';

/**
 * maxPrivate limits the number of private places. Old places are never evicted, because that would expose
 * the user there again.
 */
const maxPrivate = 20;

/** usePrivate returns the private places and rerenders when any tab changes them. */
function usePrivate() {
  useEffect(() => {
    const changed = () => {
      localStateVersion.value++;
    };
    addEventListener('storage', changed);
    return () => removeEventListener('storage', changed);
  }, []);
  void localStateVersion.value;
  return loadLocalState().private ?? [];
}

export function PrivatePlaces() {
  const { length } = usePrivate();
  const edit = () => {
    locationError.value = undefined;
    openSheet(PrivatePlacesEditor);
  };
  return (
    <p class="nearby-list">
      <button class="nearby-row" aria-haspopup="dialog" onClick={edit}>
        <span class="sign">
          <Icon name="lock" />
        </span>
        <span class="grow">
          <span class="headline">
            <b class="truncate">{strings.privatePlaces}</b>
          </span>
          <span class="small soft truncate">{length ? strings.privateCount(length) : strings.noPrivate}</span>
        </span>
      </button>
    </p>
  );
}

function PrivatePlacesEditor() {
  const all = usePrivate();
  const marked = useSignal(false);
  const button = useRef<HTMLButtonElement>(null);
  const full = all.length >= maxPrivate;
  const mark = () =>
    attempt(async () => {
      marked.value = false;
      const given = await hasConsent();
      busy.value = 'fix';
      await markPrivate(given);
      marked.value = true;
    });
  const unmark = (at: number) => {
    unmarkPrivate(at);
    marked.value = false;
    button.current?.focus(); // Restore focus, because the clicked button was removed.
  };
  return (
    <Sheet title={strings.privatePlaces}>
      <div class="form scroll">
        {strings.privateDescription.map((text, i) => (
          <p key={text} class={i ? 'small soft' : ''}>
            {text}
          </p>
        ))}
        {all.length > 0 && (
          <ul class="rows" aria-label={strings.privatePlaces}>
            {all.map(({ at }, i) => (
              <li key={at}>
                <RowLabel
                  name={strings.privatePlace(i + 1)}
                  hint={strings.markedOn(
                    new Date(at).toLocaleString(locale(), {
                      dateStyle: 'long',
                      timeStyle: 'short',
                    }),
                  )}
                />
                <button class="icon" aria-label={strings.deletePrivate(i + 1)} onClick={() => unmark(at)}>
                  <Icon name="bin" />
                </button>
              </li>
            ))}
          </ul>
        )}
        <p class={locationError.value ? 'small error-text' : 'small soft'} role="status">
          {locationErrorMessage() || (full ? strings.privateFull(maxPrivate) : marked.value && strings.marked)}
        </p>
        <footer class="form-actions">
          <button
            class="button main"
            ref={button}
            aria-disabled={full || Boolean(busy.value)}
            onClick={() => void (full || mark())}
          >
            {busy.value === 'fix' ? common.findingYou : strings.neverHere}
          </button>
        </footer>
      </div>
    </Sheet>
  );
}
