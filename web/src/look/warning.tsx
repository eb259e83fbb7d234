// Says that the outbox has given up a change.

import { titleOf } from '../dialogs/list.tsx';
import { warn, warned } from '../store/outbox.ts';
import { dialog } from '../store/state.ts';
import { t } from '../text/all.ts';
import { Icon } from './icons.tsx';

export function Warning() {
  const d = typeof warned.value === 'number' ? dialog(warned.value) : undefined;
  return (
    <p class="strip" role="alert">
      <Icon name="warn" small /><span class="grow">{d && !d.settings?.hidden && <b><bdi>{titleOf(d)}</bdi>: </b>}{t.mayBeUndone}</span>
      <button class="button little" onClick={() => warn(false)}>{t.close}</button>
    </p>
  );
}
