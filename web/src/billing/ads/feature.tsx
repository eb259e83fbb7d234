// The user's own ads.

import { canPurchase } from '../../api/platform.ts';
import { stringsOf } from '../../i18n/strings.ts';
import { deletionNotes } from '../../slots/account.ts';
import { settingsPages } from '../../slots/settings.ts';
import { Lazy, lazyModule } from '../../ui/lazy.tsx';
import type { Strings } from './i18n/en.ts';

const strings = stringsOf<Strings>('billing/ads');

const ownModule = lazyModule(() => import('./own.ts'));

settingsPages.tools.add(() => {
  const { enabled, items, deleted } = ownModule()?.ownAds.value ?? {};
  return {
    name: 'ads',
    title: strings.settingsTitle,
    icon: 'megaphone',
    view: <Lazy load={() => import('./settings.tsx')} name="AdSettings" />,
    isHidden: !(enabled && canPurchase()) && !items && !deleted,
  };
});

deletionNotes.add(() => <Lazy load={() => import('./deletion-notes.tsx')} name="AdDeletionNotes" quiet />);
