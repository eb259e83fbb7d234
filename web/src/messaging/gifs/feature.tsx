// The GIF picker.

import { withStrings } from '../../i18n/strings.ts';
import { animationSends, pickerTabs } from '../../slots/chat.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { labels } from './labels.ts';

pickerTabs.add((conversation) => ({
  name: 'gifs',
  title: labels.gifs,
  view: <Lazy load={() => withStrings(import('./picker.tsx'))} name="GifPicker" props={{ conversation }} />,
}));

animationSends.add((file) =>
  withStrings(import('./recent.ts'))
    .then((m) => m.addRecent(file))
    .catch(() => {}),
); // The list is optional.
