// The user's own ads.

import { canPurchase } from '../../api/platform.ts';
import { withStrings } from '../../i18n/strings.ts';
import { deletionNotes } from '../../slots/account.ts';
import { settingsPages } from '../../slots/settings.ts';
import { Lazy, lazyModule } from '../../ui/lazy.tsx';
import { labels } from './labels.ts';

const ownModule = lazyModule(() => withStrings(import('./own.ts')));

settingsPages.tools.add(() => {
  const { enabled, items, deleted } = ownModule()?.ownAds.value ?? {};
  return {
    name: 'ads',
    title: labels.settingsTitle,
    icon: 'megaphone',
    view: <Lazy load={() => withStrings(import('./settings.tsx'))} name="AdSettings" />,
    isHidden: !(enabled && canPurchase()) && !items && !deleted,
  };
});

deletionNotes.add(() => <Lazy load={() => withStrings(import('./deletion-notes.tsx'))} name="AdDeletionNotes" quiet />);
