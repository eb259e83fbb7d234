// Says that the outbox has given up a change.

import { warn } from '../store/outbox.ts';
import { t } from '../text/all.ts';
import { Icon } from './icons.tsx';

export const Warning = () => <p class="strip" role="alert"><Icon name="warn" small /><span class="grow">{t.mayBeUndone}</span><button class="button little" onClick={() => warn(false)}>{t.close}</button></p>;
