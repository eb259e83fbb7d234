// The GIF picker.

import { t } from '../../i18n/index.ts';
import { animationSends, pickerTabs } from '../../slots/chat.ts';
import { Lazy } from '../../ui/lazy.tsx';

pickerTabs.add((conversation) => ({
  name: 'gifs',
  title: t.gifs,
  view: <Lazy load={() => import('./picker.tsx')} name="GifPicker" props={{ conversation }} />,
}));

animationSends.add((file) => import('./recent.ts').then((m) => m.addRecent(file)).catch(() => {})); // The list is optional.
