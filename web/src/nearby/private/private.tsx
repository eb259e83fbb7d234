// The places at which the person is never shown. Only this browser knows them.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { Icon } from '../../ui/icons.tsx';
import { Name } from '../../ui/rows.tsx';
import { openSheet, Sheet } from '../../ui/sheet.tsx';
import { language } from '../../i18n/all.ts';
import { markPrivate, trouble, unmarkPrivate } from '../locate.ts';
import { recall, written } from '../state.ts';
import { agreed, attempt, busy, troubleInWords } from '../visibility.tsx';
import { say as common } from '../strings.ts';
import { say } from './strings.ts';

/** maxPrivate bounds the list. None is ever pushed out, for the person would be shown there again. */
const maxPrivate = 20;

/** usePrivate returns the places, and draws again when this tab or another one changes them. */
function usePrivate() {
  useEffect(() => {
    const changed = () => {
      written.value++;
    };
    addEventListener('storage', changed);
    return () => removeEventListener('storage', changed);
  }, []);
  void written.value;
  return recall().private ?? [];
}

export function Private() {
  const { length } = usePrivate();
  const edit = () => {
    trouble.value = undefined;
    openSheet(Editing);
  };
  return (
    <p class="folk">
      <button class="one" aria-haspopup="dialog" onClick={edit}>
        <span class="sign">
          <Icon name="lock" />
        </span>
        <span class="grow">
          <span class="who">
            <b class="cut">{say.privatePlaces}</b>
          </span>
          <span class="small soft cut">{length ? say.privateCount(length) : say.noPrivate}</span>
        </span>
      </button>
    </p>
  );
}

function Editing() {
  const all = usePrivate();
  const marked = useSignal(false);
  const button = useRef<HTMLButtonElement>(null);
  const full = all.length >= maxPrivate;
  const mark = () =>
    attempt(async () => {
      marked.value = false;
      const given = await agreed();
      busy.value = 'fix';
      await markPrivate(given);
      marked.value = true;
    });
  const unmark = (at: number) => {
    unmarkPrivate(at);
    marked.value = false;
    button.current?.focus(); // The one that was pressed is gone.
  };
  return (
    <Sheet title={say.privatePlaces}>
      <div class="form scroll">
        {say.privateSays.map((text, i) => (
          <p key={text} class={i ? 'small soft' : ''}>
            {text}
          </p>
        ))}
        {all.length > 0 && (
          <ul class="rows" aria-label={say.privatePlaces}>
            {all.map(({ at }, i) => (
              <li key={at}>
                <Name
                  name={say.privatePlace(i + 1)}
                  hint={say.markedOn(
                    new Date(at).toLocaleString(language.value === 'en' ? 'en-GB' : language.value, {
                      dateStyle: 'long',
                      timeStyle: 'short',
                    }),
                  )}
                />
                <button class="icon" aria-label={say.deletePrivate(i + 1)} onClick={() => unmark(at)}>
                  <Icon name="bin" />
                </button>
              </li>
            ))}
          </ul>
        )}
        <p class={trouble.value ? 'small wrong' : 'small soft'} role="status">
          {troubleInWords() || (full ? say.privateFull(maxPrivate) : marked.value && say.marked)}
        </p>
        <footer class="ends">
          <button
            class="button main"
            ref={button}
            aria-disabled={full || Boolean(busy.value)}
            onClick={() => void (full || mark())}
          >
            {busy.value === 'fix' ? common.findingYou : say.neverHere}
          </button>
        </footer>
      </div>
    </Sheet>
  );
}
